package concord;

import java.util.List;

/** Which instances of a service to find. */
public final class DiscoveryOptions {
    private String environment;
    private String zone;
    private List<String> tags = List.of();

    DiscoveryOptions() {
    }

    /**
     * Finds only the instances of an environment.
     *
     * @param environment such as {@code prod}
     * @return these options
     */
    public DiscoveryOptions environment(String environment) {
        this.environment = environment;
        return this;
    }

    /**
     * Finds only the instances in a zone.
     *
     * @param zone such as {@code eu-1}
     * @return these options
     */
    public DiscoveryOptions zone(String zone) {
        this.zone = zone;
        return this;
    }

    /**
     * Finds only the instances with these tags.
     *
     * @param tags the tags
     * @return these options
     */
    public DiscoveryOptions tags(String... tags) {
        this.tags = List.of(tags);
        return this;
    }

    /** The server applies the routing rules for the caller, and returns the result as weights. */
    Target target(String service, Location caller) {
        return Target.of("services", service, "instances")
                .with("healthy", true)
                .with("routed", true)
                .with("callerZone", caller.zone())
                .with("callerRegion", caller.region())
                .with("environment", environment)
                .with("zone", zone)
                .withEach("tag", tags);
    }
}
