package concord;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What the registry knows about this process. */
public final class RegistrationOptions {
    /** URI finds no host and no port in a name with an underscore, which containers may have. */
    private static final Pattern AUTHORITY = Pattern.compile("(?:.*@)?(?:\\[(.+)]|([\\w.-]+))(?::(\\d{1,5}))?");
    private static final Map<String, String> DEFAULT_PORTS = Map.of("http", "80", "https", "443");

    private final ObjectNode body = Json.object().put("ttlSeconds", 15);
    private final ObjectNode metadata = body.putObject("metadata");
    private String id;
    private Health health = Health.passing();
    private Callable<Health> healthCheck;
    private Duration healthInterval = Duration.ofSeconds(2);
    private Duration healthTimeout = Duration.ofSeconds(5);
    private Duration drainTime = Duration.ofSeconds(5);

    RegistrationOptions(URI uri, String host, Location location) {
        var invalid = new IllegalArgumentException("Write the address as SCHEME://HOST:PORT.");
        Matcher address = AUTHORITY.matcher(Objects.requireNonNullElse(uri.getAuthority(), ""));
        if (uri.getScheme() == null || !address.matches()) {
            throw invalid;
        }
        int port = Integer.parseInt(
                Objects.requireNonNullElse(address.group(3), DEFAULT_PORTS.getOrDefault(uri.getScheme(), "0")));
        if (port == 0) {
            throw invalid;
        }
        body.put("zone", location.zone()).put("region", location.region()).putArray("endpoints").addObject()
                .put("scheme", uri.getScheme())
                .put("host", Objects.requireNonNullElse(address.group(1), address.group(2)))
                .put("port", port);
        id = host + "-" + port;
    }

    /**
     * Names the instance.
     *
     * @param id by default HOST-PORT
     * @return these options
     */
    public RegistrationOptions id(String id) {
        this.id = Objects.requireNonNull(id);
        return this;
    }

    /**
     * Keeps the instance apart from those of other environments.
     *
     * @param environment such as {@code prod}
     * @return these options
     */
    public RegistrationOptions environment(String environment) {
        body.put("environment", environment);
        return this;
    }

    /**
     * Says where the instance runs.
     *
     * @param zone by default the client's
     * @return these options
     */
    public RegistrationOptions zone(String zone) {
        body.put("zone", zone);
        return this;
    }

    /**
     * Says where the instance runs.
     *
     * @param region by default the client's
     * @return these options
     */
    public RegistrationOptions region(String region) {
        body.put("region", region);
        return this;
    }

    /**
     * Says what the instance runs.
     *
     * @param version the version of the service
     * @return these options
     */
    public RegistrationOptions version(String version) {
        body.put("version", version);
        return this;
    }

    /**
     * Sets its share of the calls.
     *
     * @param weight by default 100
     * @return these options
     */
    public RegistrationOptions weight(int weight) {
        body.put("weight", weight);
        return this;
    }

    /**
     * Sets the tags, by which callers can select instances.
     *
     * @param tags the tags
     * @return these options
     */
    public RegistrationOptions tags(String... tags) {
        List.of(tags).forEach(body.putArray("tags")::add);
        return this;
    }

    /**
     * Adds an entry to the metadata.
     *
     * @param name its name
     * @param value its value
     * @return these options
     */
    public RegistrationOptions metadata(String name, String value) {
        metadata.put(name, Objects.requireNonNull(value));
        return this;
    }

    /**
     * Sets how long the instance outlasts a crash.
     *
     * @param ttl whole seconds, by default 15
     * @return these options
     */
    public RegistrationOptions ttl(Duration ttl) {
        body.put("ttlSeconds", ttl.toSeconds());
        return this;
    }

    /**
     * Sets the first state of an instance without a health check. {@link Registration#report} changes it.
     *
     * @param health by default passing
     * @return these options
     */
    public RegistrationOptions health(Health health) {
        this.health = Objects.requireNonNull(health);
        return this;
    }

    /**
     * Asks a callback for the state: before the instance is registered, and then again and again in a daemon thread.
     *
     * @param check makes the instance critical if it throws, with the exception's message as the note
     * @return these options
     */
    public RegistrationOptions healthCheck(Callable<Health> check) {
        healthCheck = Objects.requireNonNull(check);
        return this;
    }

    /**
     * Sets the pause between two health checks.
     *
     * @param interval by default 2 seconds
     * @return these options
     */
    public RegistrationOptions healthInterval(Duration interval) {
        healthInterval = positive(interval);
        return this;
    }

    /**
     * Sets the time after which a health check is interrupted, and the instance is critical.
     *
     * @param timeout by default 5 seconds
     * @return these options
     */
    public RegistrationOptions healthTimeout(Duration timeout) {
        healthTimeout = positive(timeout);
        return this;
    }

    /**
     * Sets how long a drain waits for callers to learn of it.
     *
     * @param time by default 5 seconds
     * @return these options
     */
    public RegistrationOptions drainTime(Duration time) {
        drainTime = time.isZero() ? time : positive(time);
        return this;
    }

    Health health() {
        return health;
    }

    Optional<HealthCheck> healthCheck() {
        return Optional.ofNullable(healthCheck).map(check -> new HealthCheck(check, healthTimeout));
    }

    Duration healthInterval() {
        return healthInterval;
    }

    Duration drainTime() {
        return drainTime;
    }

    Target target(String service) {
        return Target.of("services", service, "instances", id);
    }

    String name(String service) {
        return service + "/" + id;
    }

    ObjectNode body() {
        return body.deepCopy();
    }

    private static Duration positive(Duration time) {
        if (time.isNegative() || time.isZero()) {
            throw new IllegalArgumentException("The time must be positive, but is " + time + ".");
        }
        return time;
    }
}
