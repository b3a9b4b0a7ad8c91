package concord;

import static java.lang.System.Logger.Level.WARNING;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Set;

/** Keeps an instance registered until it is closed. {@link ConcordClient#register} makes one. */
public final class Registration implements AutoCloseable {
    /** A superseded instance is not among them: it does not take its id back while the newer process has it. */
    private static final Set<String> GONE = Set.of("expired", "unknown_instance", "unknown_service");

    private final ConcordClient client;
    private final String name;
    private final Target target;
    private final JsonNode body;
    private final Worker worker;
    private volatile long generation;
    private Duration interval;
    private boolean isFresh;

    Registration(ConcordClient client, String service, RegistrationOptions options) {
        this.client = client;
        name = "registration in " + service;
        target = options.target(service);
        body = options.body();
        worker = new Worker(name, this::keep);
        try {
            register();
        } catch (UnavailableException e) {
            Worker.LOG.log(WARNING, "{0}: starting without it: {1}", name, e.getMessage());
        }
        worker.start();
    }

    /** Deregisters the instance. If that fails, it expires. */
    @Override
    public void close() {
        client.forget(this);
        worker.stop(() -> {
            if (generation != 0) {
                client.transport().send("DELETE", target.with("generation", generation), null);
            }
        });
    }

    private void register() {
        JsonNode answer = client.transport().send("PUT", target, body);
        generation = answer.required("generation").asLong();
        renewed(answer);
    }

    private void renewed(JsonNode answer) {
        interval = Duration.ofSeconds(answer.required("ttlSeconds").asLong()).dividedBy(3);
        isFresh = true;
    }

    private void keep() throws InterruptedException {
        if (isFresh) {
            isFresh = false;
            Thread.sleep(interval.toMillis());
        }
        if (generation == 0) {
            worker.shielded(this::register); // Otherwise close() could miss the generation that it must end.
            return;
        }
        try {
            // After a frozen member, there must be time left for another one.
            Target renewal = target.child("renew").with("generation", generation);
            renewed(client.transport().send("POST", renewal, null, interval));
        } catch (ConcordException e) {
            if (!GONE.contains(e.code())) {
                throw e;
            }
            generation = 0;
        }
    }
}
