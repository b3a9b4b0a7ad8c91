package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** JSON requests with failover between endpoints. It is thread-safe. */
final class Transport {
    private final List<String> endpoints;
    private final Supplier<String> authorization;
    private final Duration timeout;
    private final Connections connections;
    private final Set<Renewals> renewals = new CopyOnWriteArraySet<>();
    private volatile int preferred;

    Transport(List<String> endpoints, Supplier<String> authorization, SSLContext tls, Duration timeout) {
        this.endpoints = endpoints.stream().map(text -> endpoint(text.strip(), tls != null)).toList();
        this.authorization = authorization;
        this.timeout = timeout;
        connections = new Connections(tls, timeout);
        preferred = ThreadLocalRandom.current().nextInt(endpoints.size()); // Spreads a fleet over the members.
    }

    List<String> endpoints() {
        return endpoints;
    }

    /** Those of the leases that are registered through it. */
    Set<Renewals> renewals() {
        return renewals;
    }

    void close() {
        connections.close();
    }

    /** The server may hold the request for the given time. */
    JsonNode poll(String method, Target target, JsonNode body, Duration wait) {
        return send(method, target.with("wait", wait.toSeconds()), body, timeout.plus(wait));
    }

    /** A poll for settings, which renews a lease while it waits. */
    JsonNode pollRenewing(Target target, JsonNode body, Duration wait) {
        return Renewals.holdOne(wait.isZero() ? Set.of() : renewals, target.with("wait", wait.toSeconds()),
                (held, onSpace) -> send("POST", held, body, timeout.plus(wait), onSpace));
    }

    JsonNode send(String method, Target target, JsonNode body) {
        return send(method, target, body, timeout);
    }

    /** Gives each endpoint the limit. */
    JsonNode send(String method, Target target, JsonNode body, Duration limit) {
        return send(method, target, body, limit, () -> { });
    }

    private JsonNode send(String method, Target target, JsonNode body, Duration limit, Runnable onSpace) {
        var request = HttpRequest.newBuilder()
                .method(method, body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(body.toString()))
                .headers("User-Agent", "concord-java", "Content-Type", "application/json");
        String credentials = authorization.get();
        if (credentials != null) {
            request.header("Authorization", credentials);
        }
        var failures = new LinkedHashSet<String>();
        JsonNode stale = null;
        int first = preferred;
        // A single endpoint may be a load balancer, which has other members.
        for (int offset = 0; offset < Math.max(endpoints.size(), 2); offset++) {
            int index = (first + offset) % endpoints.size();
            request.uri(URI.create(endpoints.get(index) + target.path() + target.query()));
            try {
                Connections.Reply response = connections.send(request.build(), limit, onSpace);
                JsonNode answer = read(response);
                if (response.headers().firstValue("Concord-Stale").isEmpty()) {
                    preferred = index;
                    return answer;
                }
                stale = stale == null ? answer : stale;
            } catch (IOException e) {
                failures.add(endpoints.get(index) + ": " + (e.getMessage() == null ? e : e.getMessage()));
            } catch (InterruptedException e) {
                throw ConcordException.interrupted(e);
            }
        }
        if (stale != null) {
            return stale; // The answer of a member without a leader is better than none.
        }
        throw new UnavailableException("No Concord server answers. " + String.join("; ", failures));
    }

    /** Anything but JSON from Concord, such as the error page of a proxy, counts as an outage. */
    private static JsonNode read(Connections.Reply response) throws IOException {
        int status = response.status();
        JsonNode answer = Json.parse(response.body());
        if (status == 204 || status == 200 && answer.isObject()) {
            return answer;
        }
        if (!answer.has("remedy")) {
            throw new IOException("HTTP " + status + ", not from Concord");
        }
        String message = (answer.path("detail").asText() + " " + answer.get("remedy").asText()).strip();
        if (status >= 500 || status == 408 || status == 429) {
            throw new IOException(message);
        }
        throw new ConcordException(answer.path("code").asText(), message, null);
    }

    /** The error does not quote the text, because that may have a password. */
    private static String endpoint(String text, boolean secure) {
        var invalid = new IllegalArgumentException("Write each endpoint as http://HOST:PORT or https://HOST:PORT.");
        URI uri;
        try {
            uri = new URI(text.contains("://") ? text : (secure ? "https://" : "http://") + text);
        } catch (URISyntaxException e) {
            throw invalid;
        }
        if (uri.getHost() == null && String.valueOf(uri.getAuthority()).matches("[^@]*_[^@]*")) {
            throw new IllegalArgumentException(
                    "Java's HttpClient cannot call a host with an underscore. Give the server another name.");
        }
        if (!isPlain(uri)) {
            throw invalid;
        }
        int port = uri.getPort() < 0 ? 2379 : uri.getPort();
        return uri.getScheme() + "://" + uri.getHost() + ":" + port + uri.getRawPath().replaceAll("/+$", "");
    }

    private static boolean isPlain(URI uri) {
        return uri.getHost() != null && uri.getUserInfo() == null && uri.getPort() != 0 && uri.getPort() <= 65_535
                && ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()));
    }
}
