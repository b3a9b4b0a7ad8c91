package concord;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.function.Predicate;

/** Records requests, and answers them as a test says. */
final class FakeServer implements AutoCloseable {
    static final String OUTAGE = "<html>";

    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final HttpServer server;
    private volatile Function<Request, String> answers = request -> OUTAGE;

    record Request(String method, String uri, String authorization, JsonNode body) {
        boolean has(String part) {
            return (method + " " + uri).contains(part);
        }
    }

    FakeServer() {
        try {
            server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext("/", exchange -> {
            var request = new Request(exchange.getRequestMethod(), exchange.getRequestURI().toString(),
                    exchange.getRequestHeaders().getFirst("Authorization"),
                    Json.parse(exchange.getRequestBody().readAllBytes()));
            String answer = answers.apply(request);
            requests.add(request);
            if (answer != null) {
                ClientTest.answer(exchange, answer.contains("remedy") ? 404 : 200, answer);
            }
        });
        server.start();
    }

    static String refusal(String code) {
        return "{'code': '" + code + "', 'remedy': ''}";
    }

    /** A request hangs if its answer is null. */
    void answer(Function<Request, String> with) {
        answers = with;
    }

    ConcordClient.Builder client() {
        return new ConcordClient.Builder(Map.of("CONCORD_TOKEN", "token"))
                .endpoints("127.0.0.1:" + server.getAddress().getPort())
                .withoutCache()
                .host("test")
                .timeout(Duration.ofMinutes(1));
    }

    /** Waits for a request, and drops those before it. */
    Request next(Predicate<Request> condition) throws InterruptedException {
        Request request = requests.take();
        while (!condition.test(request)) {
            request = requests.take();
        }
        return request;
    }

    Request next(String part) throws InterruptedException {
        return next(request -> request.has(part));
    }

    boolean hasGot(String part) {
        return requests.stream().anyMatch(request -> request.has(part));
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
