package concord;

import static java.lang.System.Logger.Level.WARNING;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;

/** Follows the releases of one subscription with long polls, and answers the server's questions. */
final class Poller<T> implements Feed {
    private static final Duration GOODBYE_TIME = Duration.ofSeconds(2); // An outage must not hold up a shutdown.
    private static final long QUESTION_MILLIS = 2000; // The server waits no longer for an answer.
    private static final Set<String> UNPUBLISHED =
            Set.of("unknown_application", "unknown_environment", "unknown_configuration");

    private final ConcordClient client;
    private final SettingsOptions<T> options;
    private final SettingsState<T> state;
    private final Target target;
    private final String validator;
    private final Worker worker;
    private final PatchBase base = new PatchBase();
    private volatile String position;
    private volatile long retry;
    private ObjectNode reply; // For the worker's next poll only.
    private Thread questionThread; // Only the worker uses it.

    /** The validator identifies the code that validates, and is null if there is none. */
    Poller(ConcordClient client, SettingsOptions<T> options, SettingsState<T> state, String validator) {
        this.client = client;
        this.options = options;
        this.state = state;
        this.validator = validator;
        long pid = ProcessHandle.current().pid();
        String host = client.host();
        target = options.target()
                .with("instance", host + "-" + pid + "-" + "%08x".formatted(ThreadLocalRandom.current().nextInt()))
                .with("host", host)
                .with("workload", host)
                .with("pid", pid);
        worker = new Worker(options.scope(), this::follow);
    }

    /** Returns when the state has its first value. */
    void start(Optional<Snapshot> saved) {
        // A member that is behind the file must not answer with older settings.
        position = String.valueOf(saved.map(Snapshot::revision).orElse(0L));
        try {
            take(poll(Duration.ZERO, null));
            if (!state.hasValue()) {
                throw new UnavailableException("The server has not sent the settings of " + options.scope() + " yet.");
            }
        } catch (ConcordException e) {
            startWithout(e, saved);
        }
        worker.start();
    }

    @Override
    public void report() {
        try {
            poll(Duration.ZERO, null); // The worker gets the same answer.
        } catch (ConcordException e) {
            Worker.LOG.log(WARNING, "{0}: no server has got the report: {1}", options.scope(), e.getMessage());
        }
    }

    @Override
    public void close() {
        worker.stop(() -> client.transport().send("POST", target.child("goodbye"), null, GOODBYE_TIME));
        client.forget(this);
    }

    /** A refusal never leads to the file, because the right to read these settings may have been taken away. */
    private void startWithout(ConcordException failure, Optional<Snapshot> saved) {
        boolean isOutage = failure instanceof UnavailableException;
        if (saved.isPresent() && (isOutage || failure instanceof RejectedException) && restore(saved.get(), failure)) {
            // Without the version, the next answer has the settings, and so tells whether they have secrets.
            if (isOutage && saved.get().secrets() != null) {
                position = saved.get().revision() + "-" + saved.get().version();
            }
        } else if (options.fallback().isPresent() && (isOutage || UNPUBLISHED.contains(failure.code()))) {
            state.fallBackTo(options.fallback().get());
            position = "0";
        } else {
            if (failure instanceof RejectedException) {
                report();
            }
            throw failure;
        }
        Release release = state.release();
        String start = release.origin() == Release.Origin.CACHE ? "the last known good " + release : "its defaults";
        Worker.LOG.log(WARNING, "{0}: starting with {1}: {2}", options.scope(), start, Worker.redact(failure));
    }

    private boolean restore(Snapshot saved, ConcordException failure) {
        try {
            state.restore(saved);
            return true;
        } catch (RejectedException e) {
            failure.addSuppressed(e);
            return false;
        }
    }

    private void follow() throws InterruptedException {
        ObjectNode pending = reply;
        reply = null;
        JsonNode answer = poll(Worker.POLL_TIME, pending);
        if (answer.hasNonNull("question")) {
            reply = replyTo(answer.get("question"));
        }
        try {
            worker.shielded(() -> take(answer));
        } catch (RejectedException e) {
            Worker.LOG.log(WARNING, "{0}. Keeping {1}; concord config instances shows why.",
                    e.getMessage(), state.release());
        }
    }

    /** Each poll has the whole report, because it may reach another member. */
    private JsonNode poll(Duration wait, ObjectNode answer) {
        Report report = state.report();
        Target poll = target.child("poll").with("from", position).with("base", base.version());
        poll = poll.with("validator", validator);
        if (report.rejection() != null) {
            poll = poll.with("retry", retry); // After a later retry, the answer has the settings again.
        }
        ObjectNode body = report.toJson();
        return client.transport().pollRenewing(poll, answer == null ? body : body.set("answer", answer), wait);
    }

    private void take(JsonNode answer) {
        base.complete(answer);
        position = answer.required("id").asText();
        if (answer.has("settings")) {
            retry = answer.path("retry").asLong();
            for (JsonNode problem : answer.path("problems")) {
                Worker.LOG.log(WARNING, "{0}: {1}", options.scope(), problem.asText());
            }
        }
        state.offer(Snapshot.of(answer));
    }

    /**
     * A validator that hangs must not keep releases from the service, so it runs in a thread of its own, and no second
     * one starts beside it. A reply with only the id means that the service cannot tell.
     */
    private ObjectNode replyTo(JsonNode question) throws InterruptedException {
        var verdict = new AtomicReference<>(Json.object());
        if (questionThread == null || !questionThread.isAlive()) {
            Snapshot proposed = Snapshot.of(question);
            questionThread = new Thread(() -> verdict.set(verdictOn(proposed)), "concord question " + options.scope());
            questionThread.setDaemon(true);
            questionThread.start();
            questionThread.join(QUESTION_MILLIS);
        }
        return verdict.get().put("id", question.path("id").asText());
    }

    /** Tells whether the service would accept settings that are not published. */
    private ObjectNode verdictOn(Snapshot proposed) {
        try {
            state.check(proposed);
            return Json.object().put("accepted", true);
        } catch (RejectedException e) {
            return Json.object().put("accepted", false).put("reason", e.reason());
        }
    }
}
