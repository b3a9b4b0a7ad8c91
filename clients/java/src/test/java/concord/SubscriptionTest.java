package concord;

import static concord.BinderTest.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import concord.BinderTest.Pool;
import concord.Release.Origin;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a framework needs of a subscription. */
@Timeout(120)
class SubscriptionTest {
    private final FakeServer server = new FakeServer();
    @TempDir
    private Path folder;

    @AfterEach
    void stop() {
        server.close();
    }

    private ConcordClient client() {
        return server.client().cacheDirectory(folder).build();
    }

    /** Long polls hang. */
    private void publish(int size) {
        server.answer(request -> request.has("wait=10") ? null : ClientTest.release(size));
    }

    private int savedSize() {
        server.answer(request -> FakeServer.OUTAGE);
        try (var client = client()) {
            var pool = client.subscribe("a/b", Pool.class);
            assertEquals(Origin.CACHE, pool.applied().origin());
            return pool.value().size();
        }
    }

    @Test
    void provisionalStartIsSavedAndReportedOnlyWhenItIsConfirmed() throws Exception {
        publish(1);
        try (var client = client()) {
            var pool = client.subscribe("a/b", Properties.class, SettingsOptions::provisional);
            assertEquals(json("{}"), server.next("wait=10").body());
            assertEquals(0, folder.toFile().list().length);

            pool.reportUsage(new KeyUsage(Set.of(), Set.of(pool.applied().keysByProperty().get("size")), Set.of()));
            pool.confirm();

            JsonNode report = server.next("wait=0").body();
            assertEquals("v1", report.at("/applied/version").asText());
            assertEquals(json("['size']"), report.at("/usage/atStart"));
        }
        assertEquals(1, savedSize());
    }

    @Test
    void rejectedProvisionalStartGoesBackToTheFile() throws Exception {
        publish(1);
        try (var client = client()) {
            client.subscribe("a/b", Pool.class);
        }
        publish(2);
        try (var client = client()) {
            var pool = client.subscribe("a/b", Pool.class, SettingsOptions::provisional);

            assertTrue(pool.reject(pool.applied(), "no database"));

            assertEquals(
                    json("{'rejected': {'version': 'v2', 'release': 2, 'reason': 'no database'}}"),
                    server.next(request -> request.body().has("rejected")).body());
            assertEquals(1, pool.value().size());
        }
        assertEquals(1, savedSize());
    }

    @Test
    void laterRejectionRestoresThePreviousValueAndFile() throws Exception {
        server.answer(request -> request.has("from=2-") && request.has("wait=10")
                ? null
                : ClientTest.release(request.has("from=0&") ? 1 : 2));
        var heard = new CompletableFuture<Release>();
        try (var client = client()) {
            var pool = client.subscribe("a/b", Pool.class,
                    options -> options.onRelease((release, value) -> heard.complete(release)));
            assertEquals(2, heard.get().number());

            assertTrue(pool.reject(heard.get(), "too slow"));

            JsonNode report = server.next(request -> request.body().has("rejected")).body();
            assertEquals(List.of(1, 1), List.of(report.at("/applied/release").asInt(), pool.value().size()));
            assertFalse(pool.reject(heard.get(), "again"));
        }
        assertEquals(1, savedSize());
    }

    @Test
    void rejectedSettingsWithoutAReplacementAreNeitherSavedNorApplied() throws Exception {
        publish(1);
        try (var client = client()) {
            var pool = client.subscribe("a/b", Pool.class);

            pool.reject(pool.applied(), "no database");

            assertFalse(server.next(request -> request.body().has("rejected")).body().has("applied"));
            assertEquals(List.of(1, 0), List.of(pool.value().size(), folder.toFile().list().length));
        }
    }

    @Test
    void startFromAFileThatDoesNotNameItsSecretsAsksForTheSettingsAgain() throws Exception {
        Path file = Files.writeString(folder.resolve("pool.json"), json("""
                {'format': 1, 'view': 'a/b/@', 'version': 'v', 'release': 2, 'revision': 9, 'settings': {'size': 4}}
                """).toString());
        try (var client = client()) {
            assertEquals(4, client.subscribe("a/b", Pool.class, options -> options.cacheFile(file)).value().size());

            assertTrue(server.next("wait=10").has("from=9&"));
        }
    }

    @Test
    void fallbackCoversAnOutageButNoRefusal() throws Exception {
        var changed = new CompletableFuture<Pool>();
        try (var client = client()) {
            server.answer(request -> FakeServer.refusal("permission_denied"));
            assertThrows(ConcordException.class,
                    () -> client.subscribe("a/b", Pool.class, options -> options.orElse(new Pool(0))));

            server.answer(request -> FakeServer.OUTAGE);
            var pool = client.subscribe("a/b", Pool.class,
                    options -> options.orElse(new Pool(0)).onChange(changed::complete));
            assertEquals(List.of(new Pool(0), Origin.FALLBACK), List.of(pool.value(), pool.applied().origin()));

            server.answer(request -> request.has("from=3-") ? null : ClientTest.release(3));
            assertEquals(new Pool(3), changed.get());
        }
    }

    @Test
    void releaseNamesItsSecretsOrElseAllKeys() {
        String answer = "{'settings': {'db': {'password': 'a', 'hosts': ['b']}}%s}";

        assertEquals(Set.of("db:password"), release(answer.formatted(", 'secrets': ['db:password']")).secretKeys());
        assertEquals(Set.of("db:password", "db:hosts:0"), release(answer.formatted("")).secretKeys());
    }

    private static Release release(String answer) {
        return new Release(Snapshot.of(json(answer)), Origin.SERVER);
    }

    @Test
    void testSettingsValidateAndCallBack() {
        var sizes = new ArrayList<Pool>();
        var test = TestSettings.of(Pool.class, Map.of("size", 1), options -> options.onChange(sizes::add));

        test.publish(Map.of("SIZE", "2"));
        assertThrows(RejectedException.class, () -> test.publish(Map.of("size", -1)));

        assertEquals(List.of(new Pool(2)), sizes);
        assertEquals(new Pool(2), test.subscription().value());
    }

    @Test
    void credentialsOfTheBuilderReplaceThoseOfTheVariables() throws Exception {
        publish(1);
        Path token = Files.writeString(folder.resolve("token"), "other\n");
        try (var user = server.client().user("a", "b").build(); var file = server.client().tokenFile(token).build()) {
            user.get("a/b", Map.class);
            file.get("a/b", Map.class);
        }

        assertEquals("Basic YTpi", server.next("poll").authorization());
        assertEquals("Bearer other", server.next("poll").authorization());
    }
}
