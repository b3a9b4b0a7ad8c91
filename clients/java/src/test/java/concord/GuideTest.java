package concord;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Has the code of the guide, so that it is compiled. */
class GuideTest {
    record Settings(int batch, Duration timeout) {
        Settings {
            if (batch < 1) {
                throw new IllegalArgumentException("batch must be at least 1");
            }
        }
    }

    /** The methods of Spring's interface that have no default. */
    interface SmartLifecycle {
        void start();

        void stop();

        boolean isRunning();
    }

    static class Registrar implements SmartLifecycle {
        private final ConcordClient client;
        private volatile Registration registration;

        Registrar(ConcordClient client) {
            this.client = client;
        }

        @Override
        public void start() {
            URI address = URI.create("http://10.0.0.5:8080");
            registration = client.register("billing", address, options -> options.environment("prod"));
        }

        @Override
        public void stop() {
            registration.close();  // drains while the web server still answers
            registration = null;
        }

        @Override
        public boolean isRunning() {
            return registration != null;
        }
    }

    static void service(ThreadPoolExecutor pool, Connection database, String user) {
        ConcordClient client = ConcordClient.create();
        Subscription<Settings> settings = client.subscribe("billing/prod", Settings.class);
        settings.value().batch();  // always the newest valid value

        client.subscribe("billing/prod", Settings.class, options -> options
                .label("zone", "eu-1")
                .onChange(next -> pool.setMaximumPoolSize(next.batch())));

        Flags flags = client.flags("billing/prod");
        boolean isNew = flags.isEnabled("new-checkout", user);
        Optional<Variant> layout = flags.variant("layout", user, List.of("staff"));

        client.register("billing", URI.create("http://10.0.0.5:8080"), options -> options
                .environment("prod")
                .healthCheck(() -> database.isValid(1) ? Health.passing() : Health.critical("no database")));

        ServiceResolver services = client.resolver(options -> options.environment("prod"));
        HttpRequest request = HttpRequest.newBuilder(services.resolve(URI.create("http://stock/items/7"))).build();
    }

    @Test
    void unitTest() {
        var settings = TestSettings.of(Settings.class, Map.of("batch", 10, "timeout", "30s"));
        Subscription<Settings> subscription = settings.subscription();
        settings.publish(Map.of("batch", 20));
        assertEquals(20, subscription.value().batch());

        var flags = TestFlags.of(Map.of("new-checkout", true));
        flags.set("new-checkout", false);
        assertFalse(flags.flags().isEnabled("new-checkout"));
    }

    @Test
    void allCodeOfTheGuideIsInThisFile() throws IOException {
        String source = withoutIndentation(Files.readString(Path.of("src/test/java/concord/GuideTest.java")));
        List<String> blocks = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(Path.of("../../docs/connect/java.md")))
                .results()
                .map(block -> withoutIndentation(block.group(1)))
                .toList();

        assertFalse(blocks.isEmpty());
        blocks.forEach(block -> assertTrue(source.contains(block), block));
    }

    private static String withoutIndentation(String code) {
        return code.replaceAll("(?m)^ +", "");
    }
}
