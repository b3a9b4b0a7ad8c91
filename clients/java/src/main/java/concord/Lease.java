package concord;

import static java.lang.System.Logger.Level.WARNING;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** Keeps one instance and its state in the registry: registers it, renews it, and registers it again if it is gone. */
final class Lease {
    /** A superseded instance is not among them: it does not take its id back while the newer process has it. */
    private static final Set<String> GONE = Set.of("expired", "unknown_instance", "unknown_service");
    private static final Status DRAINING = new Status("draining", "");
    private static final Duration FAREWELL_TIME = Duration.ofSeconds(5); // An outage must not hold up a shutdown.
    private static final int MAX_NOTE_CODE_POINTS = 256; // The server refuses a long note.

    private final Transport transport;
    private final String name;
    private final Target target;
    private final ObjectNode body;
    private final Worker worker;
    private final Renewals renewals;
    private final AtomicReference<Status> wanted;
    private final Semaphore changes = new Semaphore(0);
    private volatile long generation;

    // After the start, only the worker uses these.
    private Status sent;
    private Duration interval;

    private record Status(String state, String reason) {
        static Status of(Health health) {
            String note = health.note().replaceAll("\\p{Cc}+", " ").strip();
            int[] kept = note.codePoints().limit(MAX_NOTE_CODE_POINTS).toArray();
            return new Status(health.state().name().toLowerCase(Locale.ROOT), new String(kept, 0, kept.length));
        }

        ObjectNode addTo(ObjectNode json) {
            return json.put("state", state).put("reason", reason);
        }
    }

    Lease(Transport transport, String service, RegistrationOptions options, Health health) {
        this.transport = transport;
        name = "registration in " + service;
        target = options.target(service);
        body = options.body();
        renewals = new Renewals(options.name(service));
        wanted = new AtomicReference<>(Status.of(health));
        worker = new Worker(name, this::keep);
        try {
            register();
        } catch (UnavailableException e) {
            Worker.LOG.log(WARNING, "{0}: starting without it: {1}", name, e.getMessage());
        }
        worker.start();
    }

    /** Nothing ends a drain. */
    void report(Health health) {
        Status next = Status.of(health);
        if (!wanted.getAndUpdate(old -> old.equals(DRAINING) ? old : next).equals(next)) {
            changes.release();
        }
    }

    /** Returns false if the instance is not registered, so that no caller has to be waited for. */
    boolean drain() {
        wanted.set(DRAINING);
        changes.release(); // The worker sends it too, so that it overrides an older state that is under way.
        long current = generation;
        try {
            if (current != 0) {
                send(DRAINING, current, FAREWELL_TIME);
            }
        } catch (Exception | Error e) { // The token may be gone too, and a service must still end cleanly.
            Worker.LOG.log(WARNING, "{0}: no server knows of its drain: {1}", name, Worker.redact(e));
        }
        return current != 0;
    }

    /** Deregisters the instance. If that fails, it expires. */
    void end() {
        worker.stop(() -> {
            transport.renewals().remove(renewals);
            if (generation != 0) {
                transport.send("DELETE", target.with("generation", generation), null, FAREWELL_TIME);
            }
        });
    }

    private void keep() throws InterruptedException {
        if (generation == 0) {
            worker.shielded(this::register); // Otherwise end() could miss the generation that it must remove.
            return;
        }
        Status status = wanted.get();
        try {
            // After a frozen member, there must be time left for another one.
            if (renewals.nanosLeft() <= 0) {
                renewed(transport.send("POST", target.child("renew").with("generation", generation), null, interval));
            } else if (status.equals(sent)) {
                changes.tryAcquire(renewals.nanosLeft(), TimeUnit.NANOSECONDS);
            } else {
                // Only changes are sent, because a report of passing would end an operator's drain.
                sent = null; // A request that fails may still have been applied.
                send(status, generation, interval);
                sent = status;
            }
        } catch (ConcordException e) {
            if (!GONE.contains(e.code())) {
                throw e;
            }
            generation = 0;
        }
    }

    private void register() {
        Status status = wanted.get();
        JsonNode answer = transport.send("PUT", target, status.addTo(body));
        sent = status;
        generation = answer.required("generation").asLong();
        renewed(answer);
    }

    private void renewed(JsonNode answer) {
        interval = Duration.ofSeconds(answer.required("ttlSeconds").asLong()).dividedBy(3);
        renewals.granted(generation, interval);
        transport.renewals().add(renewals);
    }

    private void send(Status status, long ofGeneration, Duration limit) {
        ObjectNode state = status.addTo(Json.object().put("generation", ofGeneration));
        transport.send("PUT", target.child("state"), state, limit);
    }
}
