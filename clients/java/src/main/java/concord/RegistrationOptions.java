package concord;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** What the registry knows about this process. */
public final class RegistrationOptions {
    private final ObjectNode body = Json.object().put("ttlSeconds", 15);
    private final ObjectNode metadata = body.putObject("metadata");
    private String id;

    RegistrationOptions(URI uri, String host, String zone) {
        int port = uri.getPort();
        if (port < 0 && uri.getScheme() != null) {
            port = Map.of("http", 80, "https", 443).getOrDefault(uri.getScheme(), -1);
        }
        if (uri.getScheme() == null || uri.getHost() == null || port <= 0) {
            throw new IllegalArgumentException("Write the address as SCHEME://HOST:PORT.");
        }
        body.put("zone", zone).putArray("endpoints").addObject()
                .put("scheme", uri.getScheme())
                .put("host", uri.getHost().replaceAll("[\\[\\]]", ""))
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
     * @param zone by default {@code CONCORD_ZONE}
     * @return these options
     */
    public RegistrationOptions zone(String zone) {
        body.put("zone", zone);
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

    Target target(String service) {
        return Target.of("services", service, "instances", id);
    }

    ObjectNode body() {
        return body.deepCopy();
    }
}
