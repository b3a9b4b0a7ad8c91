package concord;

import static java.lang.System.Logger.Level.WARNING;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The current settings of a service. It is thread-safe. {@link ConcordClient#subscribe} makes one.
 *
 * @param <T> the type of the settings
 */
public final class Subscription<T> implements AutoCloseable {
    private static final Duration GOODBYE_TIME = Duration.ofSeconds(2); // An outage must not hold up a shutdown.

    private final ConcordClient client;
    private final Class<T> type;
    private final SettingsOptions<T> options;
    private final Target target;
    private final String validator;
    private final CacheFile cache;
    private final Worker worker;
    private volatile T value;
    private volatile Snapshot applied;

    // After the start, only the worker uses these.
    private Snapshot first;
    private List<String> changed = List.of();
    private String position;
    private ObjectNode rejected;
    private long retry;
    private ObjectNode reply; // For the next poll only.

    Subscription(ConcordClient client, Class<T> type, SettingsOptions<T> options) {
        this.client = client;
        this.type = type;
        this.options = options;
        long pid = ProcessHandle.current().pid();
        String host = client.host();
        target = options.target()
                .with("instance", host + "-" + pid + "-" + "%08x".formatted(ThreadLocalRandom.current().nextInt()))
                .with("host", host)
                .with("workload", host)
                .with("pid", pid);
        validator = options.fingerprint(type);
        cache = options.cache();
        worker = new Worker(options.scope(), this::follow);
        start();
        worker.start();
    }

    /** {@return the newest valid settings} This takes no lock and allocates nothing. Read it once for a whole task. */
    public T value() {
        return value;
    }

    /** {@return the number of the release that is applied} */
    public long release() {
        return applied.release();
    }

    /** Waits for a running callback, and tells the servers, which would otherwise list the instance as lost. */
    @Override
    public void close() {
        client.forget(this);
        worker.stop(() -> client.transport().send("POST", target.child("goodbye"), null, GOODBYE_TIME));
    }

    private void start() {
        Optional<Snapshot> cached = cache == null ? Optional.empty() : cache.load();
        // A member that is behind the file must not answer with older settings.
        position = String.valueOf(cached.map(Snapshot::revision).orElse(0L));
        try {
            take(poll(Duration.ZERO));
            if (applied == null) {
                throw new UnavailableException("The server has not sent the settings of " + options.scope() + " yet.");
            }
        } catch (UnavailableException | RejectedException e) {
            if (cached.isEmpty()) {
                reportRejection(e);
                throw e;
            }
            apply(cached.get());
            if (rejected == null) {
                position = applied.revision() + "-" + applied.version();
            }
            Worker.LOG.log(WARNING, "{0}: starting with the last known good {1}: {2}",
                    options.scope(), applied, Worker.redact(e));
        }
    }

    private void reportRejection(ConcordException failure) {
        if (rejected != null) {
            try {
                poll(Duration.ZERO);
            } catch (ConcordException e) {
                failure.addSuppressed(e);
            }
        }
    }

    private void follow() {
        JsonNode answer = poll(Worker.POLL_TIME);
        try {
            worker.shielded(() -> take(answer));
        } catch (RejectedException e) {
            Worker.LOG.log(WARNING, "{0}. Keeping {1}; concord config instances shows why.", e.getMessage(), applied);
        }
    }

    /** Each poll has the whole report, because it may reach another member. */
    private JsonNode poll(Duration wait) {
        ObjectNode report = Json.object();
        Target poll = target.child("poll").with("from", position).with("validator", validator);
        if (applied != null) {
            report.putObject("applied").put("version", applied.version()).put("release", applied.release());
        }
        if (rejected != null) {
            report.set("rejected", rejected);
            poll = poll.with("retry", retry); // After a later retry, the answer has the settings again.
        }
        if (!changed.isEmpty()) {
            changed.forEach(report.putArray("changed")::add);
        }
        if (reply != null) {
            report.set("answer", reply);
            reply = null;
        }
        return client.transport().poll("POST", poll, report, wait);
    }

    private void take(JsonNode answer) {
        position = answer.required("id").asText();
        if (answer.hasNonNull("question")) {
            reply = replyTo(answer.get("question"));
        }
        var offered = Snapshot.of(answer);
        if (applied != null && applied.version().equals(offered.version())) {
            applied = applied.movedTo(offered);
        } else if (offered.settings() == null) {
            return;
        } else {
            for (JsonNode problem : answer.path("problems")) {
                Worker.LOG.log(WARNING, "{0}: {1}", options.scope(), problem.asText());
            }
            try {
                apply(offered);
            } catch (RejectedException e) {
                rejected = Json.object()
                        .put("version", offered.version())
                        .put("release", offered.release())
                        .put("reason", e.reason());
                retry = answer.path("retry").asLong();
                throw e;
            }
        }
        rejected = null;
        if (cache != null && !answer.path("staged").asBoolean()) { // A staged release may still be taken back.
            cache.save(applied);
        }
    }

    /** Tells whether the service would accept settings that are not published. */
    private ObjectNode replyTo(JsonNode question) {
        ObjectNode result = Json.object().put("id", question.path("id").asText());
        try {
            options.accept(Snapshot.of(question), type, false);
            return result.put("accepted", true);
        } catch (RejectedException e) {
            return result.put("accepted", false).put("reason", e.reason());
        }
    }

    private void apply(Snapshot snapshot) {
        value = options.accept(snapshot, type, first != null);
        applied = snapshot;
        if (first == null) {
            first = snapshot;
        }
        changed = Keys.changed(first.spelled(), snapshot.spelled()); // The schema may say that they need a restart.
    }
}
