package concord;

import static concord.BinderTest.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PollsTest {
    private static final String FIRST =
            "{'id': '1-v1', 'version': 'v1', 'settings': {'db': {'size': 1, 'host': 'a'}, 'on': true}}";

    private final FakeServer server = new FakeServer();

    @AfterEach
    void stop() {
        server.close();
    }

    private void answerWithPatch(String group) {
        String patch = "{'id': '2-v2', 'version': 'v2', 'patch': [{'path': ['" + group + "', 'host'], 'value': 'b'}]}";
        server.answer(request -> request.has("goodbye") ? "{}"
                : request.has("wait=0") ? FIRST
                : request.has("base=v1") ? patch
                : null);
    }

    @Test
    void patchChangesACopyOfTheSettingsThatWereSentLast() throws Exception {
        answerWithPatch("db");
        try (var client = server.client().build()) {
            var settings = client.subscribe("shop/prod", Map.class);

            assertEquals(json("['db:host']"), server.next("base=v2").body().get("changed"));
            assertEquals(Map.of("db", Map.of("size", 1, "host", "b"), "on", true), settings.value());
        }
    }

    @Test
    void afterAPatchThatDoesNotFitAllSettingsAreRequested() throws Exception {
        answerWithPatch("cache");
        try (var client = server.client().build()) {
            client.subscribe("shop/prod", Map.class);

            assertTrue(server.next(request -> request.has("wait=10") && !request.has("base=")).has("from=1-v1"));
        }
    }

    @Test
    void confirmationsInPollsReplaceRenewals() throws Exception {
        server.answer(request -> request.has("/poll") ? " " + FIRST : "{'generation': 7, 'ttlSeconds': 300}");
        try (var client = server.client().build()) {
            client.register("shop", URI.create("http://a:81"), options -> options.id("a").drainTime(Duration.ZERO));
            client.subscribe("shop/prod", Map.class);
            server.next("renew=shop%2Fa&generation=7");
            Renewals schedule = client.transport().renewals().iterator().next();
            long due = System.nanoTime() + schedule.nanosLeft();

            server.next(request -> System.nanoTime() + schedule.nanosLeft() - due > Duration.ofMillis(200).toNanos());
        }
    }
}
