package concord;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.management.ThreadMXBean;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import concord.BinderTest.Pool;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the scenarios cannot see or cause with a real server. */
@Timeout(120)
class ClientTest {
    private final BlockingQueue<HttpExchange> polls = new LinkedBlockingQueue<>();
    private final AtomicInteger goodbyes = new AtomicInteger();
    private final Queue<LogRecord> log = new ConcurrentLinkedQueue<>();
    private final Logger logger = Logger.getLogger("concord");
    private HttpServer server;
    private ConcordClient.Builder builder;

    static String release(int size) {
        return "{'id': 'N-vN', 'version': 'vN', 'release': N, 'revision': N, 'settings': {'size': N}, 'secrets': []}"
                .replace("N", String.valueOf(size));
    }

    static void answer(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.replace('\'', '"').getBytes(UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private static JsonNode report(HttpExchange poll) throws IOException {
        return Json.parse(poll.getRequestBody().readAllBytes());
    }

    /** Log4j prints an exception among the parameters with its causes. */
    private void assertLoggedWithoutSecret(String expected) {
        String text = log.stream().map(new SimpleFormatter()::format).toList().toString();
        assertTrue(text.contains(expected), text);
        assertFalse(text.contains("hunter"), text);
        assertFalse(log.stream().map(LogRecord::getParameters).filter(Objects::nonNull).flatMap(Arrays::stream)
                .anyMatch(Throwable.class::isInstance));
    }

    /** Throws a checked exception as Kotlin does. */
    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void raise(Throwable failure) throws E {
        throw (E) failure;
    }

    @BeforeEach
    void start() throws IOException {
        logger.setFilter(log::add);
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/v1/apps/a/b/effective/poll", poll -> {
            if (poll.getRequestURI().getQuery().contains("from=0&")) {
                answer(poll, 200, release(1));
            } else {
                polls.add(poll);
            }
        });
        server.createContext("/v1/apps/a/b/effective/goodbye", goodbye -> {
            goodbyes.incrementAndGet();
            answer(goodbye, 200, "{}");
        });
        server.start();
        builder = new ConcordClient.Builder(Map.of()).withoutCache().host("test").timeout(Duration.ofMinutes(1));
        builder.endpoints("127.0.0.1:" + server.getAddress().getPort());
    }

    @AfterEach
    void stop() {
        server.stop(0);
        logger.setFilter(null);
    }

    @Test
    void readingTheValueAllocatesNothingAndDoesNotWaitForACallback() throws Exception {
        var entered = new CompletableFuture<Void>();
        var finish = new CompletableFuture<Void>();
        try (var client = builder.build()) {
            var pool = client.subscribe("a/b", Pool.class, options -> options.onChange(next -> {
                entered.complete(null);
                finish.join();
            }));
            answer(polls.take(), 200, release(2));
            entered.get();
            var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            int reads = 10_000_000;
            long sum = 0;

            long before = threads.getCurrentThreadAllocatedBytes();
            long start = System.nanoTime();
            for (int i = 0; i < reads; i++) {
                sum += pool.value().size();
            }
            long nanos = System.nanoTime() - start;
            long bytes = threads.getCurrentThreadAllocatedBytes() - before;

            finish.complete(null);
            System.out.printf("value(): %.2f ns each, %d bytes in %d reads%n", (double) nanos / reads, bytes, reads);
            assertEquals(reads, sum);
            assertTrue(bytes < 10_000, "Only the compiler may allocate, when it resolves constants.");
        }
    }

    @Test
    void errorOfACallbackIsReportedButNotLogged() throws Exception {
        try (var client = builder.build()) {
            var pool = client.subscribe("a/b", Pool.class, options -> options.onChange(next -> {
                throw new AssertionError("hunter");
            }));

            answer(polls.take(), 200, release(2));

            assertEquals("hunter", report(polls.take()).at("/rejected/reason").asText());
            assertEquals(1, pool.value().size());
            assertLoggedWithoutSecret("Release 2 of a/b was rejected");
        }
    }

    @Test
    void questionIsAnsweredOnceAndChangesNothing() throws Exception {
        String unchanged = "{'id': '1-v1', 'version': 'v1', 'release': 1, 'revision': 1%s}";
        String question = unchanged.formatted(", 'question': {'id': '%s', 'settings': {'size': %d}}");
        String report = "{'applied': {'version': 'v1', 'release': 1},"
                + "'usage': {'live': ['size'], 'atStart': [], 'missing': [], 'partial': false}%s}";
        var changes = new AtomicInteger();
        try (var client = builder.build()) {
            var pool = client.subscribe("a/b", Pool.class, options -> options.validate(next -> {
                if (next.size() == 13) {
                    throw new AssertionError("hunter");
                }
            }).onChange(next -> changes.incrementAndGet()));
            HttpExchange poll = polls.take();
            assertTrue(poll.getRequestURI().getQuery().contains("&validator="));

            for (List<String> round : List.of(
                    List.of(question.formatted("a", 13),
                            ", 'answer': {'id': 'a', 'accepted': false, 'reason': 'hunter'}"),
                    List.of(question.formatted("b", 2), ", 'answer': {'id': 'b', 'accepted': true}"),
                    List.of(unchanged.formatted(""), ""))) {
                answer(poll, 200, round.get(0));
                poll = polls.take();
                assertEquals(BinderTest.json(report.formatted(round.get(1))), report(poll));
            }

            assertEquals(List.of(1, 0, 0), List.of(pool.value().size(), changes.get(), log.size()));
        }
    }

    @Test
    void validatorThatHangsOnAQuestionHoldsUpNoRelease() throws Exception {
        String question = "{'id': '1', 'version': 'v1', 'release': 1, 'revision': 1,"
                + "'question': {'id': '%s', 'settings': {'size': %d}}}";
        var hanging = new LinkedBlockingQueue<Thread>();
        var gate = new Semaphore(0);
        try (var client = builder.build()) {
            var pool = client.subscribe("a/b", Pool.class, options -> options.validate(next -> {
                if (next.size() == 99) {
                    hanging.add(Thread.currentThread());
                    gate.acquireUninterruptibly();
                }
            }));
            answer(polls.take(), 200, question.formatted("hangs", 99));
            HttpExchange poll = polls.take();
            assertEquals(BinderTest.json("{'id': 'hangs'}"), report(poll).get("answer"));
            answer(poll, 200, question.formatted("beside", 5));
            poll = polls.take();
            assertEquals(BinderTest.json("{'id': 'beside'}"), report(poll).get("answer"));
            answer(poll, 200, release(2));
            poll = polls.take();
            assertEquals(2, pool.value().size());

            gate.release();
            hanging.take().join();
            answer(poll, 200, question.formatted("later", 5));
            poll = polls.take();
            assertEquals(BinderTest.json("{'id': 'later', 'accepted': true}"), report(poll).get("answer"));

            answer(poll, 200, question.formatted("last", 99));
            assertTrue(hanging.take().isDaemon());
            pool.close();
            assertEquals(List.of(1, 0), List.of(goodbyes.get(), log.size()));
        } finally {
            gate.release();
        }
    }

    @Test
    void fingerprintNamesTheTypeAndTheValidator() {
        var options = new SettingsOptions<Pool>("a/b");
        String ofType = options.fingerprint(Pool.class);

        assertEquals(ofType, options.onChange(next -> { }).fingerprint(Pool.class));
        assertNotEquals(ofType, options.validate(next -> { }).fingerprint(Pool.class));
        assertNotEquals(Fingerprint.of(Pool.class), Fingerprint.of(BinderTest.class));
        assertNull(new SettingsOptions<>("a/b").fingerprint(Object.class));
    }

    @Test
    void startFromTheFileDoesNotLogTheCauseOfTheRejection(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("cache"), BinderTest.json("{'format': 1, 'view': 'a/b/@',"
                + "'version': 'v0', 'release': 0, 'revision': 0, 'settings': {'size': 0}}").toString());
        try (var client = builder.build()) {
            client.subscribe("a/b", Pool.class, options -> options.cacheFile(file).validate(next -> {
                if (next.size() == 1) {
                    throw new NumberFormatException("hunter");
                }
            }));

            assertLoggedWithoutSecret("starting with the last known good");
        }
    }

    @Test
    void firstPollSendsTheRevisionOfTheFile(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("cache"), BinderTest.json("{'format': 1, 'view': 'a/b/@',"
                + "'version': 'v9', 'release': 9, 'revision': 9, 'settings': {'size': 9}}").toString());
        var first = new CompletableFuture<String>();
        server.removeContext("/v1/apps/a/b/effective/poll");
        server.createContext("/v1/apps/a/b/effective/poll", poll -> {
            if (first.complete(poll.getRequestURI().getQuery())) {
                answer(poll, 200, release(9));
            }
        });
        try (var client = builder.build()) {
            client.subscribe("a/b", Pool.class, options -> options.cacheFile(file));

            assertTrue(List.of(first.get().split("&")).contains("from=9"), first.get());
        }
    }

    @Test
    void workerAndCloseOutlastAnyFailureOfTheTokenSupplier() throws Exception {
        Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
        builder.token(() -> {
            if (!failures.isEmpty()) {
                raise(failures.remove());
            }
            return "token";
        });
        try (var client = builder.build()) {
            client.subscribe("a/b", Pool.class);
            HttpExchange poll = polls.take();
            failures.addAll(List.of(new IOException("hunter"), new NoClassDefFoundError("hunter")));

            answer(poll, 200, release(2));

            assertEquals(2, report(polls.take()).at("/applied/release").asInt());
            failures.add(new AssertionError("hunter"));
        }
        assertLoggedWithoutSecret("retrying in the background: java.io.IOException");
        assertLoggedWithoutSecret("no server knows of its end: java.lang.AssertionError");
    }

    @Test
    void reportNamesTheChangedKeys() throws Exception {
        try (var client = builder.build()) {
            client.subscribe("a/b", Pool.class);
            answer(polls.take(), 200, release(2));
            assertEquals("size", report(polls.take()).at("/changed/0").asText());
        }
    }

    @Test
    void closeEndsTheThreadsAndSaysGoodbyeOnceAlsoAfterAnInterrupt() throws Exception {
        var client = builder.build();
        var pool = client.subscribe("a/b", Pool.class);
        polls.take();
        List<Thread> threads = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("concord .*|HttpClient-.*"))
                .toList();
        assertTrue(threads.size() >= 3 && threads.stream().allMatch(Thread::isDaemon), threads.toString());

        Thread.currentThread().interrupt();
        client.close();
        pool.close();

        assertTrue(Thread.interrupted());
        assertEquals(List.of(), threads.stream().filter(Thread::isAlive).toList());
        assertEquals(1, goodbyes.get());
        assertThrows(IllegalStateException.class, () -> client.subscribe("a/b", Pool.class));
    }

    @Test
    void memberThatHangsInTheMiddleOfAnAnswerIsAnOutage() {
        server.createContext("/v1/apps/hangs", exchange -> {
            exchange.sendResponseHeaders(200, 100);
            exchange.getResponseBody().write('{');
            exchange.getResponseBody().flush();
        });
        try (var client = builder.timeout(Duration.ofMillis(500)).build()) {
            assertThrows(UnavailableException.class, () -> client.get("hangs/b", Map.class));
        }
    }

    @Test
    void endpointThatIsNoUriLeavesTheOthers() {
        String list = "{'instances': [{'endpoints': [{'scheme': 'my_rpc', 'host': 'a', 'port': 1}]},"
                + "{'endpoints': [{'scheme': 'http', 'host': '::1', 'port': 2}]}]}";
        server.createContext("/v1/services", exchange -> {
            if (!exchange.getRequestURI().getQuery().contains("since")) {
                answer(exchange, 200, list);
            }
        });
        try (var client = builder.build()) {
            List<Instance> found = client.discover("stock", options -> { }).instances();

            assertEquals(List.of("http://[::1]:2"), found.stream().map(one -> one.uri().toString()).toList());
        }
    }

    @Test
    void pageOfAProxyIsAnOutage() {
        server.createContext("/v1/apps/proxy", exchange -> answer(exchange, 200, "<html>"));
        try (var client = builder.build()) {
            assertThrows(UnavailableException.class, () -> client.get("proxy/b", Map.class));
        }
    }
}
