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

/** The healthy instances of a service. It is thread-safe. {@link ConcordClient#discover} makes one. */
public final class Discovery implements AutoCloseable {
    private final ConcordClient client;
    private final Target target;
    private final Worker worker;
    private volatile List<Instance> instances;
    private Target next;
    private List<String> warnings = List.of();

    Discovery(ConcordClient client, String service, DiscoveryOptions options) {
        this.client = client;
        target = options.target(service);
        next = target;
        worker = new Worker("instances of " + service, () -> read(Worker.POLL_TIME));
        read(Duration.ZERO);
        worker.start();
    }

    /** {@return the current list, or the last one while no server answers} */
    public List<Instance> instances() {
        return instances;
    }

    /** Stops following the service. */
    @Override
    public void close() {
        client.forget(this);
        worker.stop(() -> { });
    }

    private void read(Duration wait) {
        JsonNode answer = client.transport().poll("GET", next, null, wait);
        var found = new ArrayList<Instance>();
        var current = new ArrayList<String>();
        for (JsonNode entry : answer.required("instances")) {
            List<URI> endpoints = endpoints(entry, current);
            if (!endpoints.isEmpty()) {
                found.add(instance(entry, endpoints));
            }
        }
        instances = List.copyOf(found);
        next = target.with("since", answer.path("revision").asText()).with("view", answer.path("view").asText());
        current.stream().filter(one -> !warnings.contains(one)).forEach(one -> Worker.LOG.log(WARNING, one));
        warnings = current;
    }

    /** The registry takes schemes that no URI can have, such as my_rpc. They must not cost the whole list. */
    private static List<URI> endpoints(JsonNode entry, List<String> warnings) {
        var endpoints = new ArrayList<URI>();
        for (JsonNode endpoint : entry.path("endpoints")) {
            String host = endpoint.path("host").asText();
            host = host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
            try {
                endpoints.add(new URI(endpoint.path("scheme").asText() + "://" + host + ":" + endpoint.path("port")));
            } catch (URISyntaxException e) {
                warnings.add("Ignoring an endpoint of " + entry.path("id").asText() + ": " + e.getMessage());
            }
        }
        return List.copyOf(endpoints);
    }

    private static Instance instance(JsonNode entry, List<URI> endpoints) {
        var tags = new ArrayList<String>();
        entry.path("tags").forEach(tag -> tags.add(tag.asText()));
        var metadata = new HashMap<String, String>();
        entry.path("metadata").fields().forEachRemaining(one -> metadata.put(one.getKey(), one.getValue().asText()));
        return new Instance(
                entry.path("id").asText(),
                endpoints,
                entry.path("zone").textValue(),
                entry.path("version").textValue(),
                entry.path("weight").asInt(),
                List.copyOf(tags),
                Map.copyOf(metadata));
    }
}
