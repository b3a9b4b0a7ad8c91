package concord;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * A healthy instance of a service.
 *
 * @param id unique within the service
 * @param endpoints its addresses, at least one
 * @param zone its zone, or null
 * @param version its version, or null
 * @param weight its share of the calls, after the routing rules
 * @param tags its tags
 * @param metadata its metadata
 */
public record Instance(
        String id,
        List<URI> endpoints,
        String zone,
        String version,
        int weight,
        List<String> tags,
        Map<String, String> metadata) {
    /** {@return the first endpoint} */
    public URI uri() {
        return endpoints.get(0);
    }

    /** Chooses at random, by weight. */
    static Optional<Instance> pick(List<Instance> instances, RandomGenerator random) {
        Instance chosen = null;
        long total = 0;
        for (Instance instance : instances) {
            total += instance.weight;
            if (instance.weight > 0 && random.nextLong(total) < instance.weight) {
                chosen = instance;
            }
        }
        return Optional.ofNullable(chosen);
    }
}
