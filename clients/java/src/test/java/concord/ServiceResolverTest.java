package concord;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServiceResolverTest {
    private final Random random = new Random(4);

    private static Instance instance(int weight, String... endpoints) {
        List<URI> uris = Stream.of(endpoints).map(URI::create).toList();
        return new Instance("i", uris, null, null, weight, List.of(), Map.of());
    }

    @Test
    void callsFollowTheWeights() {
        var all = List.of(
                instance(0, "http://a:1"), instance(1, "grpc://b:1", "http://b:2"), instance(3, "https://c:1"));
        var calls = Stream.generate(() -> ServiceResolver.choose(all, URI.create("http://stock/a%2Fb?n=%20"), random))
                .limit(4000)
                .collect(Collectors.groupingBy(URI::toString, Collectors.counting()));

        assertEquals(2, calls.size());
        assertEquals(1000, calls.get("http://b:2/a%2Fb?n=%20"), 100);
        assertEquals(3000, calls.get("https://c:1/a%2Fb?n=%20"), 100);
    }

    @Test
    void hostWithAnUnderscoreIsTheLastResort() {
        var refused = instance(1000, "http://shop_stock:1");
        var call = URI.create("http://stock/");

        assertEquals("a", ServiceResolver.choose(List.of(refused, instance(1, "http://a:1")), call, random).getHost());
        assertEquals("shop_stock:1", ServiceResolver.choose(List.of(refused), call, random).getAuthority());
    }

    @Test
    void httpsIsNeverDowngraded() {
        var all = List.of(instance(1, "http://a:1"));

        assertThrows(UnavailableException.class, () -> ServiceResolver.choose(all, URI.create("https://s"), random));
    }
}
