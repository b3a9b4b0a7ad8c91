package concord;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;

/**
 * An HttpClient whose threads and connections can be ended. Java 17's has no close(), but it shuts down when its
 * selector thread is interrupted. So it is built in a thread group of its own, which that thread inherits.
 */
final class Connections {
    private static final long STOP_MILLIS = 2000;

    private final ThreadGroup threads = new ThreadGroup("concord");
    private final ExecutorService executor = Executors.newCachedThreadPool(this::newThread);
    private final CompletableFuture<HttpClient> http;

    record Reply(int status, HttpHeaders headers, byte[] body) { }

    /** TLS may be null. */
    Connections(SSLContext tls, Duration connectTimeout) {
        // With HTTP/2, requests would keep going to a dead connection after one of them has timed out.
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(connectTimeout)
                .executor(executor);
        if (tls != null) {
            builder.sslContext(tls);
        }
        // It takes a third of a second, in which the caller can load Jackson.
        http = CompletableFuture.supplyAsync(builder::build, executor);
    }

    /**
     * The limit covers the body too. HttpRequest's own timeout ends with the headers, but a member can hang later.
     * The callback runs for each space before a successful answer.
     */
    Reply send(HttpRequest request, Duration limit, Runnable onSpace) throws IOException, InterruptedException {
        HttpClient client = http.join();
        Future<Reply> response;
        try {
            response = executor.submit(() -> receive(client, request, onSpace));
        } catch (RejectedExecutionException e) {
            throw new IOException("the client is closed", e);
        }
        try {
            return response.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new HttpTimeoutException("request timed out");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
        } finally {
            response.cancel(true); // Closes the connection of a request that is given up.
        }
    }

    void close() {
        http.exceptionally(failure -> null).join(); // Its selector thread must have started.
        executor.shutdownNow();
        var running = new Thread[2 * threads.activeCount() + 1];
        // The JDK's shared pools may have started threads in the group too.
        List<Thread> own = Arrays.stream(running, 0, threads.enumerate(running))
                .filter(thread -> thread.getName().matches("concord http|HttpClient-.*"))
                .toList();
        own.forEach(Thread::interrupt);
        try {
            for (Thread thread : own) {
                thread.join(STOP_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static Reply receive(HttpClient client, HttpRequest request, Runnable onSpace)
            throws IOException, InterruptedException {
        var body = new ByteArrayOutputStream();
        HttpResponse<Void> response = client.send(request, head -> BodySubscribers.ofByteArrayConsumer(part -> {
            byte[] bytes = part.orElse(new byte[0]);
            int at = 0;
            for (; head.statusCode() == 200 && body.size() == 0 && at < bytes.length && bytes[at] == ' '; at++) {
                onSpace.run();
            }
            body.write(bytes, at, bytes.length - at);
        }));
        return new Reply(response.statusCode(), response.headers(), body.toByteArray());
    }

    private Thread newThread(Runnable work) {
        var thread = new Thread(threads, work, "concord http");
        thread.setDaemon(true);
        return thread;
    }
}
