package concord;

import static java.lang.System.Logger.Level.WARNING;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/** The healthy instances of a service. It is thread-safe. {@link ConcordClient#discover} makes one. */
public final class Discovery implements AutoCloseable {
    private final ConcordClient client;
    private final String service;
    private final Target target;
    private final Optional<CacheFile> file;
    private final Worker worker;
    private volatile List<Instance> instances;
    private Target next;
    private List<String> warnings = List.of();

    Discovery(ConcordClient client, String service, DiscoveryOptions options) {
        this.client = client;
        this.service = service;
        target = options.target(service, client.location());
        file = client.cache().file("instances-" + service, target.path() + target.query());
        next = target;
        worker = new Worker("instances of " + service, () -> read(Worker.POLL_TIME));
        try {
            read(Duration.ZERO);
        } catch (UnavailableException e) {
            take(file.flatMap(one -> one.load(saved -> saved.path("instances").isArray())).orElseThrow(() -> e));
            Worker.LOG.log(WARNING, "{0}: starting with the saved instances: {1}", service, e.getMessage());
        }
        worker.start();
    }

    /** {@return the current list, or the last one while no server answers} */
    public List<Instance> instances() {
        return instances;
    }

    /**
     * Chooses an instance at random, by weight. Call it for each request, and for each retry.
     *
     * @return the instance
     * @throws UnavailableException if the service has no healthy instance
     */
    public Instance pick() {
        return Instance.pick(instances, ThreadLocalRandom.current())
                .orElseThrow(() -> new UnavailableException(service + " has no healthy instance."));
    }

    /** Stops following the service. */
    @Override
    public void close() {
        worker.stop(() -> { });
        client.forget(this);
    }

    private void read(Duration wait) {
        JsonNode answer = client.transport().poll("GET", next, null, wait);
        take(answer);
        next = target.with("since", answer.path("revision").asText()).with("view", answer.path("view").asText());
        // An interrupt would fail the write.
        file.ifPresent(one -> worker.shielded(() -> one.save(Json.object().set("instances", answer.get("instances")))));
    }

    private void take(JsonNode answer) {
        var found = new ArrayList<Instance>();
        var current = new ArrayList<String>();
        for (JsonNode entry : answer.required("instances")) {
            List<URI> endpoints = endpoints(entry, current);
            if (!endpoints.isEmpty()) {
                found.add(instance(entry, endpoints));
            }
        }
        instances = List.copyOf(found);
        current.stream().filter(one -> !warnings.contains(one)).forEach(one -> Worker.LOG.log(WARNING, one));
        warnings = current;
    }

    /** The registry takes schemes that no URI can have, such as my_rpc. They must not cost the whole list. */
    private static List<URI> endpoints(JsonNode entry, List<String> warnings) {
        var endpoints = new ArrayList<URI>();
        for (JsonNode endpoint : entry.path("endpoints")) {
            String host = endpoint.path("host").asText();
            host = host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
            if (host.contains("_")) {
                warnings.add("java.net.http cannot call " + host + " because of its underscore, "
                        + "so a resolver chooses it only if the service has no other instance.");
            }
            try {
                endpoints.add(new URI(endpoint.path("scheme").asText() + "://" + host + ":" + endpoint.path("port")));
            } catch (URISyntaxException e) {
                warnings.add("Ignoring an endpoint of " + entry.path("id").asText() + ": " + e.getMessage());
            }
        }
        return List.copyOf(endpoints);
    }

    private static Instance instance(JsonNode entry, List<URI> endpoints) {
        var metadata = new HashMap<String, String>();
        entry.path("metadata").fields().forEachRemaining(one -> metadata.put(one.getKey(), one.getValue().asText()));
        return new Instance(
                entry.path("id").asText(),
                endpoints,
                entry.path("zone").textValue(),
                entry.path("version").textValue(),
                entry.path("weight").asInt(),
                Json.texts(entry.path("tags")),
                Map.copyOf(metadata));
    }
}
