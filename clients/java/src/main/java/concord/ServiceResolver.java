package concord;

import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/**
 * Turns {@code http://stock/items} into the address of a healthy instance of {@code stock}, for any HTTP client. It is
 * thread-safe, and follows each service from its first call until the client is closed. {@link ConcordClient#resolver}
 * makes one.
 */
public final class ServiceResolver {
    private final ConcordClient client;
    private final DiscoveryOptions options;
    private final Map<String, Discovery> services = new ConcurrentHashMap<>();

    ServiceResolver(ConcordClient client, DiscoveryOptions options) {
        this.client = client;
        this.options = options;
    }

    /**
     * Chooses an instance at random, by weight. Call it for each request, and for each retry.
     *
     * @param uri has a service as its host. {@code http} also takes an https endpoint, but not the other way round.
     * @return the same path and query at the instance
     * @throws UnavailableException if the service has no such instance, or none are saved and no server answers
     */
    public URI resolve(URI uri) {
        String service = uri.getRawAuthority();
        if (uri.getScheme() == null || service == null || service.contains(":") || service.contains("@")) {
            throw new IllegalArgumentException("Write the URI as http://SERVICE/PATH, without a user or a port.");
        }
        Discovery discovery = services.get(service);
        if (discovery == null) {
            // Not computeIfAbsent: during an outage, callers would wait for each other's timeouts.
            Discovery started = client.discover(service, options);
            discovery = services.merge(service, started, (earlier, later) -> earlier);
            if (discovery != started) {
                started.close();
            }
        }
        return choose(discovery.instances(), uri, ThreadLocalRandom.current());
    }

    static URI choose(List<Instance> instances, URI uri, RandomGenerator random) {
        String scheme = uri.getScheme();
        List<Instance> offering = instances.stream().filter(one -> endpoint(one, scheme) != null).toList();
        // java.net.http refuses a host with an underscore, but other HTTP clients can call it.
        List<Instance> callable = offering.stream().filter(one -> endpoint(one, scheme).getHost() != null).toList();
        URI chosen = Instance.pick(callable, random)
                .or(() -> Instance.pick(offering, random))
                .map(instance -> endpoint(instance, scheme))
                .orElseThrow(() -> new UnavailableException(
                        uri.getAuthority() + " has no healthy instance with an endpoint for " + scheme + "."));
        return URI.create(chosen + uri.getRawPath() + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery()));
    }

    private static URI endpoint(Instance instance, String scheme) {
        for (URI endpoint : instance.endpoints()) {
            String offered = endpoint.getScheme();
            if (offered.equalsIgnoreCase(scheme) || "https".equals(offered) && "http".equalsIgnoreCase(scheme)) {
                return endpoint;
            }
        }
        return null;
    }
}
