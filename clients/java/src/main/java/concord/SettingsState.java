package concord;

import concord.Decoder.Decoded;
import concord.Release.Origin;
import java.util.List;
import java.util.Optional;

/**
 * What a subscription has applied and rejected. It knows no server. It is thread-safe, and the application's callbacks
 * run under its lock, except for a question.
 */
final class SettingsState<T> {
    private static final Snapshot NOTHING = new Snapshot("", 0, 0, false, Json.object(), Json.object(), List.of());

    private final SettingsOptions<T> options;
    private final Decoder<T> decoder;
    private final LastKnownGood file;
    private volatile Applied<T> current;
    private Applied<T> previous;
    private Snapshot first;
    private List<String> changed = List.of();
    private Report.Rejection rejection;
    private KeyUsage ownUsage;
    private boolean isProvisional;

    private record Applied<T>(Decoded<T> decoded, Release release) {
        Snapshot snapshot() {
            return release.snapshot();
        }
    }

    SettingsState(SettingsOptions<T> options, Decoder<T> decoder, LastKnownGood file) {
        this.options = options;
        this.decoder = decoder;
        this.file = file;
        isProvisional = options.isProvisional();
    }

    boolean hasValue() {
        return current != null;
    }

    T value() {
        return current.decoded().value();
    }

    Release release() {
        return current.release();
    }

    /**
     * Binds and validates, and changes nothing. It takes no lock, because a question that hangs must not hold up a
     * release. Throws {@link RejectedException}.
     */
    Decoded<T> check(Snapshot snapshot) {
        return options.check(snapshot, decoder);
    }

    /** Takes the answer of a server. Throws {@link RejectedException}, and then keeps the value. */
    synchronized void offer(Snapshot offered) {
        if (isInUse(offered.version())) {
            current = new Applied<>(current.decoded(), new Release(current.snapshot().movedTo(offered), Origin.SERVER));
        } else if (offered.settings() == null) {
            return;
        } else {
            try {
                Applied<T> next = new Applied<>(check(offered), new Release(offered, Origin.SERVER));
                if (current != null) {
                    options.announce(next.release(), next.decoded().value());
                }
                previous = current != null && isInUse(current.snapshot().version()) ? current : null;
                use(next);
            } catch (RejectedException e) {
                rejection = new Report.Rejection(offered, e.reason());
                throw e;
            }
        }
        rejection = null;
        save();
    }

    /** Starts with the last known good settings. Throws {@link RejectedException}. */
    synchronized void restore(Snapshot saved) {
        use(new Applied<>(check(saved), new Release(saved, Origin.CACHE)));
    }

    synchronized void fallBackTo(T value) {
        current = new Applied<>(new Decoded<>(value, null), new Release(NOTHING, Origin.FALLBACK));
        first = NOTHING;
    }

    synchronized void confirm() {
        isProvisional = false;
        save();
    }

    /** Returns false if the version is not in use. */
    synchronized boolean reject(String version, String reason) {
        if (!isInUse(version)) {
            return false;
        }
        rejection = new Report.Rejection(current.snapshot(), RejectedException.cut(reason));
        file.forget(version);
        if (isProvisional) {
            first = null; // The process has not started with these settings after all.
        }
        Optional.ofNullable(previous).or(this::saved).ifPresent(this::use);
        previous = null;
        save();
        return true;
    }

    synchronized void reportUsage(KeyUsage usage) {
        ownUsage = usage;
    }

    synchronized Report report() {
        if (isProvisional || current == null || !isInUse(current.snapshot().version())) {
            return new Report(null, rejection, List.of(), null);
        }
        KeyUsage usage = ownUsage == null ? current.decoded().usage() : ownUsage;
        return new Report(current.snapshot(), rejection, changed, usage);
    }

    /** A rejected value stays if nothing can replace it, but it does not count as applied. */
    private boolean isInUse(String version) {
        return current != null && current.release().origin() != Origin.FALLBACK
                && current.snapshot().version().equals(version)
                && (rejection == null || !rejection.snapshot().version().equals(version));
    }

    private void use(Applied<T> next) {
        current = next;
        if (first == null) {
            first = next.snapshot();
        }
        changed = Keys.changed(first.spelled(), next.snapshot().spelled()); // They may need a restart.
    }

    private Optional<Applied<T>> saved() {
        try {
            return file.load().map(saved -> new Applied<>(check(saved), new Release(saved, Origin.CACHE)));
        } catch (RejectedException e) {
            return Optional.empty();
        }
    }

    private void save() {
        if (!isProvisional && current.release().origin() == Origin.SERVER && isInUse(current.snapshot().version())) {
            file.save(current.snapshot());
        }
    }
}
