package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * A Concord cluster. It is thread-safe: make one for the process, and close it at the end.
 *
 * <pre>{@code
 * ConcordClient client = ConcordClient.create();
 * Subscription<Settings> settings = client.subscribe("orders/prod", Settings.class);
 * settings.value().batch();
 * }</pre>
 *
 * <p>Settings bind to a record, a class, a {@link Map}, or flat {@link java.util.Properties} with Spring's keys. Keys
 * match in any usual spelling. Strings also bind to numbers, booleans and times. A value of another type rejects the
 * release, and so does an exception from a constructor or a setter. A type that cannot be bound at all is an
 * {@link IllegalArgumentException}.
 *
 * <p>Calls that a server refuses throw {@link ConcordException}. The logger is named {@code concord}.
 */
public final class ConcordClient implements AutoCloseable {
    private final Transport transport;
    private final String host;
    private final Location location;
    private final Cache cache;
    private final Map<Object, Runnable> opened = new ConcurrentHashMap<>();
    private volatile boolean closed;

    private ConcordClient(Transport transport, String host, Location location, Cache cache) {
        this.transport = transport;
        this.host = host;
        this.location = location;
        this.cache = cache;
    }

    /** {@return a client that the {@code CONCORD_} variables configure} It does not connect yet. */
    public static ConcordClient create() {
        return builder().build();
    }

    /** {@return a builder whose defaults are the {@code CONCORD_} variables} */
    public static Builder builder() {
        return new Builder(System.getenv());
    }

    /**
     * Reads settings once.
     *
     * @param <T> the type of the settings
     * @param scope APPLICATION/ENVIRONMENT
     * @param type what to bind them to
     * @return the settings
     */
    public <T> T get(String scope, Class<T> type) {
        return get(scope, type, options -> { });
    }

    /**
     * Reads settings once.
     *
     * @param <T> the type of the settings
     * @param scope APPLICATION/ENVIRONMENT
     * @param type what to bind them to
     * @param configure sets names, labels and a validator
     * @return the settings
     * @throws RejectedException if they are not valid
     * @throws UnavailableException if no server answers
     */
    public <T> T get(String scope, Class<T> type, Consumer<SettingsOptions<T>> configure) {
        SettingsOptions<T> options = configured(new SettingsOptions<>(scope), configure);
        var binder = new Binder<>(type);
        JsonNode answer = transport.poll("POST", options.target().child("poll"), null, Duration.ZERO);
        answer.required("settings");
        return options.check(Snapshot.of(answer), binder).value();
    }

    /**
     * Returns with the first valid settings, and follows releases in a daemon thread.
     *
     * @param <T> the type of the settings
     * @param scope APPLICATION/ENVIRONMENT
     * @param type what to bind them to
     * @return the subscription
     */
    public <T> Subscription<T> subscribe(String scope, Class<T> type) {
        return subscribe(scope, type, options -> { });
    }

    /**
     * Returns with the first valid settings, and follows releases in a daemon thread. A rejected release keeps the old
     * value, and stops a rollout.
     *
     * @param <T> the type of the settings
     * @param scope APPLICATION/ENVIRONMENT
     * @param type what to bind them to
     * @param configure sets the options
     * @return the subscription
     * @throws RejectedException if the first settings are not valid, and there are no last known good ones
     * @throws UnavailableException if no server answers, and there are no last known good settings
     */
    public <T> Subscription<T> subscribe(String scope, Class<T> type, Consumer<SettingsOptions<T>> configure) {
        SettingsOptions<T> options = configured(new SettingsOptions<>(scope), configure);
        return subscribe(options, new Binder<>(type), options.fingerprint(type));
    }

    /**
     * Follows feature flags in a daemon thread.
     *
     * @param scope APPLICATION/ENVIRONMENT
     * @return the flags
     */
    public Flags flags(String scope) {
        return flags(scope, options -> { });
    }

    /**
     * Follows feature flags in a daemon thread. While none are published, or if no server answers and none are saved,
     * all flags are off.
     *
     * @param scope APPLICATION/ENVIRONMENT
     * @param configure sets labels
     * @return the flags
     */
    public Flags flags(String scope, Consumer<FlagsOptions> configure) {
        return new Flags(subscribe(configured(new FlagsOptions(scope), configure).settings(), Flag::decode, null));
    }

    /**
     * Registers this process, and renews that in a daemon thread. If no server answers, it keeps trying there.
     *
     * @param service the name of the service
     * @param uri where callers reach this process
     * @param configure sets the environment and other options
     * @return the registration
     */
    public Registration register(String service, URI uri, Consumer<RegistrationOptions> configure) {
        RegistrationOptions options = configured(new RegistrationOptions(uri, host, location), configure);
        var registration = new Registration(this, service, options);
        return own(registration, registration::close);
    }

    /**
     * Returns with the healthy instances of a service, and follows them in a daemon thread.
     *
     * @param service the name of the service
     * @param configure sets the environment and other filters
     * @return the instances
     * @throws UnavailableException if no server answers, and no list is saved
     */
    public Discovery discover(String service, Consumer<DiscoveryOptions> configure) {
        return discover(service, configured(new DiscoveryOptions(), configure));
    }

    Discovery discover(String service, DiscoveryOptions options) {
        var discovery = new Discovery(this, service, options);
        return own(discovery, discovery::close);
    }

    /**
     * Balances calls to {@code http://SERVICE/} over healthy instances.
     *
     * @param configure sets the environment and other filters
     * @return a resolver for all services. Keep it, because it follows each service that it has resolved.
     */
    public ServiceResolver resolver(Consumer<DiscoveryOptions> configure) {
        return new ServiceResolver(this, configured(new DiscoveryOptions(), configure));
    }

    /**
     * Lists the registered services.
     *
     * @param environment such as {@code prod}, or null for all
     * @return their names
     * @throws UnavailableException if no server answers
     */
    public List<String> services(String environment) {
        requireOpen();
        var names = new ArrayList<String>();
        String after = null;
        do {
            Target list = Target.of("services").with("environment", environment).with("after", after);
            JsonNode page = transport.send("GET", list, null);
            page.required("services").forEach(service -> names.add(service.path("name").asText()));
            after = page.path("next").textValue();
        } while (after != null);
        return List.copyOf(names);
    }

    /**
     * Drains all registrations at once, and closes them. Then it closes everything else that this client has opened,
     * with its threads and connections.
     */
    @Override
    public synchronized void close() {
        boolean interrupted = Thread.interrupted(); // A shutdown often begins with an interrupt.
        List<Registration> registrations = opened.keySet().stream()
                .filter(Registration.class::isInstance)
                .map(Registration.class::cast)
                .toList();
        registrations.forEach(Registration::beginDrain);
        registrations.forEach(Registration::close); // Meanwhile, calls that arrive still need the rest.
        closed = true;
        opened.values().forEach(Runnable::run);
        transport.close();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    Transport transport() {
        return transport;
    }

    String host() {
        return host;
    }

    Location location() {
        return location;
    }

    Cache cache() {
        return cache;
    }

    void forget(Object resource) {
        opened.remove(resource);
    }

    private <T> Subscription<T> subscribe(SettingsOptions<T> options, Decoder<T> decoder, String validator) {
        LastKnownGood file = options.lastKnownGood(cache);
        var state = new SettingsState<>(options, decoder, file);
        var poller = new Poller<>(this, options, state, validator);
        poller.start(file.load());
        return new Subscription<>(state, own(poller, poller::close));
    }

    private <O> O configured(O options, Consumer<O> configure) {
        requireOpen();
        configure.accept(options);
        return options;
    }

    private <R> R own(R resource, Runnable close) {
        opened.put(resource, close);
        if (closed) { // While the resource was starting.
            close.run();
            requireOpen();
        }
        return resource;
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("The client is closed.");
        }
    }

    /** The options of a client. */
    public static final class Builder {
        private final Map<String, String> variables;
        private List<String> endpoints;
        private Supplier<String> token;
        private SSLContext sslContext;
        private Duration timeout = Duration.ofSeconds(10);
        private String host;

        Builder(Map<String, String> environment) {
            variables = new HashMap<>(environment);
            variables.values().removeIf(String::isEmpty);
            endpoints = List.of(variables.getOrDefault("CONCORD_ENDPOINTS", "localhost").split(",", -1));
        }

        /**
         * Sets the servers. The default is {@code CONCORD_ENDPOINTS}, or localhost.
         *
         * @param endpoints URLs of members or of a load balancer. The default port is 2379.
         * @return this builder
         */
        public Builder endpoints(String... endpoints) {
            if (endpoints.length == 0) {
                throw new IllegalArgumentException("Name at least one endpoint.");
            }
            this.endpoints = List.of(endpoints);
            return this;
        }

        /**
         * Sets the token. The default is {@code CONCORD_TOKEN}, {@code CONCORD_TOKEN_FILE}, or {@code CONCORD_USER}
         * with {@code CONCORD_PASSWORD}.
         *
         * @param token the token
         * @return this builder
         */
        public Builder token(String token) {
            Objects.requireNonNull(token);
            return token(() -> token);
        }

        /**
         * Sets a token that is rotated.
         *
         * @param token is asked for each request
         * @return this builder
         */
        public Builder token(Supplier<String> token) {
            this.token = Objects.requireNonNull(token);
            return this;
        }

        /**
         * Reads the token from a file, again for each request.
         *
         * @param file takes the place of the credentials in the variables
         * @return this builder
         */
        public Builder tokenFile(Path file) {
            return withoutCredentials().set("CONCORD_TOKEN_FILE", file);
        }

        /**
         * Signs in with a password.
         *
         * @param name takes the place of the credentials in the variables
         * @param password the user's password
         * @return this builder
         */
        public Builder user(String name, String password) {
            return withoutCredentials().set("CONCORD_USER", name).set("CONCORD_PASSWORD", password);
        }

        /**
         * Trusts only the authorities in a PEM file.
         *
         * @param file by default {@code CONCORD_CACERT}
         * @return this builder
         */
        public Builder caCertificate(Path file) {
            return set("CONCORD_CACERT", file);
        }

        /**
         * Shows the servers a certificate.
         *
         * @param certificate a PEM file, by default {@code CONCORD_CERT}
         * @param key an unencrypted PEM file, by default {@code CONCORD_KEY}
         * @return this builder
         */
        public Builder clientCertificate(Path certificate, Path key) {
            return set("CONCORD_CERT", certificate).set("CONCORD_KEY", key);
        }

        /**
         * Sets TLS. The default is made from {@code CONCORD_CACERT}, {@code CONCORD_CERT} and {@code CONCORD_KEY}.
         *
         * @param sslContext has the trusted authorities and the client's certificate
         * @return this builder
         */
        public Builder sslContext(SSLContext sslContext) {
            this.sslContext = Objects.requireNonNull(sslContext);
            return this;
        }

        /**
         * Sets the time until the next endpoint is tried.
         *
         * @param timeout by default 10 seconds. A member without a quorum may need 7 for a read.
         * @return this builder
         */
        public Builder timeout(Duration timeout) {
            this.timeout = Objects.requireNonNull(timeout);
            return this;
        }

        /**
         * Names this machine in the console. It is also the workload, for rollouts with restarts.
         *
         * @param host by default the name of the machine
         * @return this builder
         */
        public Builder host(String host) {
            this.host = Objects.requireNonNull(host);
            return this;
        }

        /**
         * Says where this process runs, for routing rules and its registrations.
         *
         * @param zone by default {@code CONCORD_ZONE}
         * @return this builder
         */
        public Builder zone(String zone) {
            return set("CONCORD_ZONE", zone);
        }

        /**
         * Says where this process runs, for routing rules and its registrations.
         *
         * @param region by default {@code CONCORD_REGION}
         * @return this builder
         */
        public Builder region(String region) {
            return set("CONCORD_REGION", region);
        }

        /**
         * Sets where settings, flags and instances are saved for a start during an outage.
         *
         * @param directory by default {@code CONCORD_CACHE_DIR}, or one in {@code ~/.local/share/concord}
         * @return this builder
         */
        public Builder cacheDirectory(Path directory) {
            return set("CONCORD_CACHE_DIR", directory.toAbsolutePath());
        }

        /**
         * Switches the cache directory off, as {@code CONCORD_CACHE_DIR=off} does.
         *
         * @return this builder
         */
        public Builder withoutCache() {
            return set("CONCORD_CACHE_DIR", Cache.OFF);
        }

        /**
         * Says whether settings with secrets are saved too, unencrypted.
         *
         * @param saves by default {@code CONCORD_CACHE_SECRETS}, or false
         * @return this builder
         */
        public Builder cacheSecrets(boolean saves) {
            return set("CONCORD_CACHE_SECRETS", saves);
        }

        /** {@return the client} It does not connect yet. */
        public ConcordClient build() {
            Supplier<String> tokens = token;
            Map<String, String> chosen = Map.copyOf(variables);
            SSLContext tls = sslContext == null ? Credentials.tls(chosen) : sslContext;
            var transport = new Transport(endpoints, () -> Credentials.authorization(tokens, chosen), tls, timeout);
            var location = new Location(chosen.get("CONCORD_ZONE"), chosen.get("CONCORD_REGION"));
            var cache = new Cache(chosen, transport.endpoints());
            return new ConcordClient(transport, host == null ? machine() : host, location, cache);
        }

        private Builder set(String variable, Object value) {
            variables.put(variable, value.toString());
            return this;
        }

        private Builder withoutCredentials() {
            token = null;
            variables.keySet().removeAll(List.of("CONCORD_TOKEN", "CONCORD_TOKEN_FILE", "CONCORD_USER"));
            return this;
        }

        private String machine() {
            try {
                return InetAddress.getLocalHost().getHostName();
            } catch (UnknownHostException e) { // Many containers cannot resolve their own name.
                return variables.getOrDefault("HOSTNAME", "localhost");
            }
        }
    }
}
