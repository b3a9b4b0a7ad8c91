package concord;

import static concord.BinderTest.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ServicesTest {
    private static final URI ADDRESS = URI.create("http://depot_scales:8080");
    private static final String REGISTERED = "{'generation': 1, 'ttlSeconds': 300}";

    private final FakeServer server = new FakeServer();

    @AfterEach
    void stop() {
        server.close();
    }

    private static String status(FakeServer.Request request) {
        return request.body().path("state").asText() + " " + request.body().path("reason").asText();
    }

    @Test
    void instanceIsRegisteredWithTheResultOfItsFirstCheckAndThePlaceOfTheClient() throws Exception {
        server.answer(request -> REGISTERED);
        var isSick = new AtomicBoolean(true);
        try (var client = server.client().zone("a").region("eu").build()) {
            client.register("scales", ADDRESS, options -> options.drainTime(Duration.ZERO)
                    .healthInterval(Duration.ofMillis(10))
                    .healthTimeout(Duration.ofMinutes(1))
                    .healthCheck(() -> {
                        if (isSick.getAndSet(false)) {
                            throw new IOException("no\ndatabase");
                        }
                        return Health.warning("slow");
                    }));

            assertEquals(json("""
                    {'ttlSeconds': 15, 'metadata': {}, 'zone': 'a', 'region': 'eu', 'state': 'critical',
                     'reason': 'no database', 'endpoints': [{'scheme': 'http', 'host': 'depot_scales', 'port': 8080}]}
                    """), server.next("PUT").body());
            assertEquals("warning slow", status(server.next("/state")));
        }
    }

    @Test
    void checkThatHangsIsCriticalAndIsNotStartedAgain() throws Exception {
        var calls = new AtomicInteger();
        var finish = new Semaphore(0);
        var check = new HealthCheck(() -> {
            calls.incrementAndGet();
            finish.acquireUninterruptibly();
            return Health.passing();
        }, Duration.ofMillis(50));

        while (calls.get() == 0) {
            assertEquals(Health.State.CRITICAL, check.run().state());
        }
        assertEquals(Health.State.CRITICAL, check.run().state());
        assertEquals(1, calls.get());

        finish.release(Integer.MAX_VALUE);
        while (check.run().state() != Health.State.PASSING) {
            Thread.yield();
        }
    }

    @Test
    void drainOutlastsReportsAndANewRegistration() throws Exception {
        server.answer(request -> REGISTERED);
        try (var client = server.client().build()) {
            var registration = client.register("scales", ADDRESS, options -> options.drainTime(Duration.ZERO));
            server.next("PUT");
            server.answer(request -> request.has("/state") ? FakeServer.refusal("expired") : REGISTERED);

            registration.drain();
            registration.report(Health.passing());

            assertEquals("draining ", status(server.next(request -> request.body().has("endpoints"))));
            assertFalse(server.hasGot("DELETE"));
        }
    }

    @Test
    void stateIsSentAgainAfterARequestThatMayHaveBeenApplied() throws Exception {
        server.answer(request -> REGISTERED);
        try (var client = server.client().build()) {
            var registration = client.register("scales", ADDRESS, options -> options.drainTime(Duration.ZERO));
            server.next("PUT");
            server.answer(request -> status(request).startsWith("critical") ? FakeServer.OUTAGE : REGISTERED);
            registration.report(Health.critical("no database"));
            server.next("/state");

            registration.report(Health.passing());

            server.next(request -> status(request).startsWith("passing"));
        }
    }

    @Test
    void supersededInstanceDoesNotTakeItsIdBack() throws Exception {
        server.answer(request -> request.has("/state") ? FakeServer.refusal("superseded") : REGISTERED);
        try (var client = server.client().build()) {
            var registration = client.register("scales", ADDRESS, options -> options.drainTime(Duration.ZERO));

            registration.report(Health.warning("slow"));

            server.next("/state");
            assertTrue(server.next("PUT").has("/state"));
        }
    }

    @Test
    void closeDrainsAllRegistrationsBeforeItRemovesOneAlsoAfterAnInterrupt() throws Exception {
        server.answer(request -> REGISTERED);
        var drainTime = Duration.ofMillis(300);
        var client = server.client().build();
        List.of("a", "b").forEach(name -> client.register(name, ADDRESS, options -> options.drainTime(drainTime)));
        long start = System.nanoTime();

        Thread.currentThread().interrupt();
        client.close();

        assertTrue(Thread.interrupted());
        assertTrue(System.nanoTime() - start >= drainTime.toNanos());
        String first = server.next("/state").uri();
        server.next(request -> request.has("/state") && !request.has(first));
        assertTrue(server.hasGot("DELETE /v1/services/a/") && server.hasGot("DELETE /v1/services/b/"));
    }

    @Test
    void drainEndsOnceAndDoesNotWaitForAnInstanceThatWasNeverRegistered() {
        try (var client = server.client().build()) {
            var registration = client.register("scales", ADDRESS, options -> options.drainTime(Duration.ofDays(1)));

            assertEquals(registration.beginDrain(), registration.beginDrain());
        }
    }

    @Test
    void savedInstancesAreUsedInAnOutageButNotAfterARefusal(@TempDir Path folder) throws Exception {
        String list =
                "{'instances': [{'id': 'a', 'weight': 1, 'endpoints': [{'scheme': 'a', 'host': 'b', 'port': 1}]}]}";
        server.answer(request -> request.has("since") ? null : list);
        try (var client = server.client().zone("z").cacheDirectory(folder).build()) {
            client.discover("stock", options -> { });
            assertTrue(server.next("GET").has("routed=true&callerZone=z"));

            server.answer(request -> FakeServer.OUTAGE);
            assertEquals("a", client.discover("stock", options -> { }).pick().id());
            assertThrows(UnavailableException.class, () -> client.discover("stock", options -> options.tags("other")));

            server.answer(request -> FakeServer.refusal("permission_denied"));
            assertThrows(ConcordException.class, () -> client.discover("stock", options -> { }));
        }
    }

    @Test
    void listOfServicesHasAllPages() {
        server.answer(request -> request.has("environment=prod&after=a")
                ? "{'services': [{'name': 'b'}]}"
                : "{'services': [{'name': 'a'}], 'next': 'a'}");
        try (var client = server.client().build()) {
            assertEquals(List.of("a", "b"), client.services("prod"));
        }
    }
}
