import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import concord.ConcordClient;
import concord.Discovery;
import concord.Flags;
import concord.Health;
import concord.Subscription;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;

/** Billing PORT NEXT: answers / itself, and /next with a call to the service NEXT. */
public final class Billing {
    record Settings(Duration timeout, Path spool) {
        Settings {
            if (timeout == null || timeout.compareTo(Duration.ofMinutes(1)) > 0) {
                throw new IllegalArgumentException("timeout must be at most a minute");
            }
        }
    }

    private final Subscription<Settings> settings;
    private final Flags flags;
    private final Discovery next;

    private Billing(ConcordClient client, String nextService) {
        settings = client.subscribe("shop/prod", Settings.class, options -> options.onChange(Billing::show));
        flags = client.flags("shop/prod");
        next = client.discover(nextService, options -> options.environment("prod"));
        show(settings.value());
    }

    public static void main(String[] args) throws IOException {
        // The demonstration runs on one machine, so each service acts as a host of its own.
        ConcordClient client = ConcordClient.builder().host("java").build();
        // Closing drains while the server still answers.
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        Billing billing = new Billing(client, args[1]);

        HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0])), 0);
        server.createContext("/", billing::answer);
        server.setExecutor(Executors.newCachedThreadPool());
        server.start();
        URI address = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        client.register("billing", address, options ->
                options.environment("prod").healthCheck(billing::checkHealth).drainTime(Duration.ofSeconds(2)));
        System.out.println("Listening on " + address);
    }

    private static void show(Settings settings) {
        System.out.println("Payments may take " + settings.timeout().toSeconds() + " s");
    }

    private Health checkHealth() {
        return Files.isDirectory(settings.value().spool())
                ? Health.passing()
                : Health.critical("the spool directory is missing");
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            String answer = flags.isEnabled("express") ? "billing (express)" : "billing";
            if (exchange.getRequestURI().getPath().equals("/next")) {
                answer += " -> " + callNext();
            }
            byte[] body = answer.getBytes(UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private String callNext() throws IOException {
        URLConnection call = next.pick().uri().toURL().openConnection();
        call.setReadTimeout((int) settings.value().timeout().toMillis());
        try (var body = call.getInputStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }
}
