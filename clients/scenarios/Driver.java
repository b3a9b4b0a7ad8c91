import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import concord.ConcordClient;
import concord.ConcordException;
import concord.Discovery;
import concord.Flags;
import concord.Health;
import concord.Registration;
import concord.ServiceResolver;
import concord.SettingsOptions;
import concord.Subscription;
import concord.TestFlags;
import concord.TestSettings;
import concord.Variant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the commands of the scenarios with the Java client: one JSON line in, one out. */
public final class Driver {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TTL = Duration.ofSeconds(6);

    private final ConcordClient client;
    private final Path cacheFile;
    private final Map<String, AutoCloseable> opened = new HashMap<>();
    private final List<Integer> changes = new CopyOnWriteArrayList<>();
    private final List<Integer> tries = new CopyOnWriteArrayList<>();
    private volatile boolean repaired;
    private volatile String sickness = "";
    private JsonNode labels = JSON.createObjectNode();
    private String[] names = {};
    private Subscription<Shop> shop;
    private Discovery found;
    private ServiceResolver resolver;
    private Registration served;
    private Flags flags;
    private TestSettings<Shop> plain;
    private TestFlags plainFlags;

    record Pause(Duration time) { }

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
            var driver = new Driver(client, args.length == 0 ? null : Path.of(args[0]));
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
        return switch (command.get(0).asText()) {
            case "get" -> client.get(name, Object.class, options -> label(options, command.get(2)));
            case "size" -> shop.value().size();
            case "changes" -> changes;
            case "tries" -> tries;
            case "instances" -> found.instances().stream().map(one -> one.id() + " " + one.uri()).sorted().toList();
            case "pick" -> Stream.generate(found::pick).limit(command.get(1).asInt())
                    .collect(Collectors.groupingBy(one -> one.id(), Collectors.counting()));
            case "call" -> call(name, environment, command.get(3).asText());
            case "evaluate" -> evaluate(name, command.get(2).asText(), command.get(3));
            case "duration" ->
                TestSettings.of(Pause.class, Map.of("time", name)).subscription().value().time().toMillis();
            default -> {
                perform(command, name, environment);
                yield null;
            }
        };
    }

    /** Runs the commands that have no result. */
    private void perform(JsonNode command, String name, String environment) throws Exception {
        switch (command.get(0).asText()) {
            case "select" -> {
                labels = command.get(1);
                names = JSON.treeToValue(command.get(2), String[].class);
            }
            case "subscribe" -> use(client.subscribe(name, Shop.class, this::configure));
            case "plain" -> {
                plain = TestSettings.of(Shop.class, values(command), options -> options.onChange(this::onChange));
                use(plain.subscription());
            }
            case "change" -> plain.publish(values(command));
            case "repair" -> repaired = true;
            case "flags" -> flags = client.flags(name);
            case "plain-flags" -> {
                plainFlags = TestFlags.of(values(command));
                flags = plainFlags.flags();
            }
            case "switch" -> plainFlags.set(name, command.get(2).asBoolean());
            case "register" -> opened.put(environment, client.register(name, URI.create("http://[::1]:81"),
                    options -> options.environment(environment).ttl(TTL).drainTime(Duration.ZERO)));
            case "serve" -> serve(name, environment, command);
            case "sick" -> sickness = name;
            case "state" -> served.report(
                    new Health(Health.State.valueOf(name.toUpperCase(Locale.ROOT)), command.path(2).asText()));
            case "drain" -> served.drain();
            case "discover" -> found = client.discover(name, options -> options.environment(environment));
            case "close" -> opened.remove(name).close();
            default -> throw new IllegalArgumentException("Unknown command: " + command);
        }
    }

    private void configure(SettingsOptions<Shop> options) {
        label(options, labels).names(names).onChange(this::onChange);
        if (cacheFile != null) {
            options.cacheFile(cacheFile);
        }
    }

    private void use(Subscription<Shop> subscription) {
        shop = subscription;
        opened.put("shop", shop);
    }

    private void serve(String service, String environment, JsonNode command) {
        served = client.register(service, URI.create("http://127.0.0.1:" + command.get(3)), options -> {
            options.environment(environment).ttl(TTL).drainTime(Duration.ofSeconds(command.get(4).asInt()));
            if (command.get(5).asBoolean()) {
                options.healthCheck(this::checkHealth).healthInterval(Duration.ofMillis(200));
            }
        });
        opened.put("served", served);
    }

    private Health checkHealth() throws IOException {
        String text = sickness;
        if (!text.isEmpty()) {
            throw new IOException(text);
        }
        return Health.passing();
    }

    private String call(String service, String environment, String path) throws IOException {
        if (resolver == null) {
            resolver = client.resolver(options -> options.environment(environment));
        }
        try (var body = resolver.resolve(URI.create("http://" + service + path)).toURL().openStream()) {
            return new String(body.readAllBytes(), UTF_8);
        }
    }

    private List<Object> evaluate(String flag, String user, JsonNode groupNames) throws IOException {
        List<String> groups = List.of(JSON.treeToValue(groupNames, String[].class));
        Variant variant = flags.variant(flag, user, groups).orElse(null);
        return Arrays.asList(flags.isEnabled(flag, user, groups), variant);
    }

    private static Map<String, Object> values(JsonNode command) {
        return JSON.convertValue(command.get(1), new TypeReference<>() { });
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
