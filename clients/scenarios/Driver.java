import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import concord.ConcordClient;
import concord.ConcordException;
import concord.Discovery;
import concord.ServiceResolver;
import concord.SettingsOptions;
import concord.Subscription;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** Runs the commands of the scenarios with the Java client: one JSON line in, one out. */
public final class Driver {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final ConcordClient client;
    private final Path cacheFile;
    private final Map<String, AutoCloseable> opened = new HashMap<>();
    private final List<Integer> changes = new CopyOnWriteArrayList<>();
    private final List<Integer> tries = new CopyOnWriteArrayList<>();
    private volatile boolean repaired;
    private JsonNode labels = JSON.createObjectNode();
    private String[] names = {};
    private Subscription<Shop> shop;
    private Discovery found;
    private ServiceResolver resolver;

    record Shop(int size, String password) {
        Shop {
            if (size < 1 || size > 999) {
                throw new IllegalArgumentException("size: is out of range");
            }
            if (size == 7) {
                throw new IllegalArgumentException("too small for " + password);
            }
        }
    }

    private Driver(ConcordClient client, Path cacheFile) {
        this.client = client;
        this.cacheFile = cacheFile;
    }

    public static void main(String[] args) throws Exception {
        var timeout = Duration.ofSeconds(Long.parseLong(System.getenv().getOrDefault("CONCORD_DRIVER_TIMEOUT", "60")));
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        var output = new PrintStream(System.out, true, UTF_8);
        try (var client = ConcordClient.builder().host("java").timeout(timeout).build()) {
            var driver = new Driver(client, Path.of(args[0]));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                Object result;
                try {
                    result = driver.run(JSON.readTree(line));
                } catch (ConcordException e) {
                    System.err.println(e.getMessage());
                    result = Map.of("error", e.code());
                }
                output.println(JSON.writeValueAsString(result));
            }
        }
    }

    private Object run(JsonNode command) throws Exception {
        String name = command.path(1).asText();
        String environment = command.path(2).asText();
        switch (command.get(0).asText()) {
            case "get":
                return client.get(name, Object.class, options -> label(options, command.get(2)));
            case "select":
                labels = command.get(1);
                names = JSON.treeToValue(command.get(2), String[].class);
                return null;
            case "subscribe":
                shop = client.subscribe(name, Shop.class, options ->
                        label(options, labels).names(names).cacheFile(cacheFile).onChange(this::onChange));
                opened.put("shop", shop);
                return null;
            case "size":
                return shop.value().size();
            case "changes":
                return changes;
            case "tries":
                return tries;
            case "repair":
                repaired = true;
                return null;
            case "register":
                opened.put(environment, client.register(name, URI.create("http://[::1]:81"), options ->
                        options.environment(environment).ttl(Duration.ofSeconds(6))));
                return null;
            case "discover":
                found = client.discover(name, options -> options.environment(environment));
                return null;
            case "instances":
                return found.instances().stream().map(one -> one.id() + " " + one.uri()).sorted().toList();
            case "call":
                if (resolver == null) {
                    resolver = client.resolver(options -> options.environment(environment));
                }
                URI uri = resolver.resolve(URI.create("http://" + name + command.get(3).asText()));
                try (var body = uri.toURL().openStream()) {
                    return new String(body.readAllBytes(), UTF_8);
                }
            case "close":
                opened.remove(name).close();
                return null;
            default:
                throw new IllegalArgumentException("Unknown command: " + command);
        }
    }

    private static <T> SettingsOptions<T> label(SettingsOptions<T> options, JsonNode labels) {
        labels.fields().forEachRemaining(label -> options.label(label.getKey(), label.getValue().asText()));
        return options;
    }

    private void onChange(Shop next) {
        tries.add(next.size());
        if (next.size() == 13 && !repaired) {
            throw new IllegalStateException("cannot connect with " + next.password());
        }
        changes.add(next.size());
    }
}
