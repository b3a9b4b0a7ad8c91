package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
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
 * match in any letter case. Strings also bind to numbers, booleans and durations. A value of another type rejects the
 * release, and so does an exception from a constructor or a setter.
 *
 * <p>Calls that a server refuses throw {@link ConcordException}. The logger is named {@code concord}.
 */
public final class ConcordClient implements AutoCloseable {
    private final Transport transport;
    private final String host;
    private final String zone;
    private final Map<AutoCloseable, Runnable> opened = new ConcurrentHashMap<>();
    private volatile boolean closed;

    private ConcordClient(Transport transport, String host, String zone) {
        this.transport = transport;
        this.host = host;
        this.zone = zone;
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
        JsonNode answer = transport.poll("POST", options.target().child("poll"), null, Duration.ZERO);
        answer.required("settings");
        return options.accept(Snapshot.of(answer), type, false);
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
        var subscription = new Subscription<>(this, type, configured(new SettingsOptions<>(scope), configure));
        return own(subscription, subscription::close);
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
        RegistrationOptions options = configured(new RegistrationOptions(uri, host, zone), configure);
        var registration = new Registration(this, service, options);
        return own(registration, registration::close);
    }

    /**
     * Returns with the healthy instances of a service, and follows them in a daemon thread.
     *
     * @param service the name of the service
     * @param configure sets the environment and other filters
     * @return the instances
     * @throws UnavailableException if no server answers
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

    /** Closes all subscriptions, registrations and discoveries of this client. */
    @Override
    public void close() {
        closed = true;
        opened.values().forEach(Runnable::run);
    }

    Transport transport() {
        return transport;
    }

    String host() {
        return host;
    }

    void forget(AutoCloseable resource) {
        opened.remove(resource);
    }

    private <O> O configured(O options, Consumer<O> configure) {
        requireOpen();
        configure.accept(options);
        return options;
    }

    private <R extends AutoCloseable> R own(R resource, Runnable close) {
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

        /** {@return the client} It does not connect yet. */
        public ConcordClient build() {
            Supplier<String> tokens = token;
            SSLContext tls = sslContext == null ? Credentials.tls(variables) : sslContext;
            var transport = new Transport(endpoints, () -> Credentials.authorization(tokens, variables), tls, timeout);
            return new ConcordClient(transport, host == null ? machine() : host, variables.get("CONCORD_ZONE"));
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
