package concord;

import java.util.Map;
import java.util.Set;

/** Describes the settings that a subscription has got, without their values. */
public final class Release {
    private final Snapshot snapshot;
    private final Origin origin;

    /** Where settings have come from. */
    public enum Origin {
        /** A server has sent or confirmed them. */
        SERVER,
        /** They are the last known good ones, because no server has answered or the newest release is not valid. */
        CACHE,
        /** There are no settings yet, and the subscription has the value of {@link SettingsOptions#orElse}. */
        FALLBACK
    }

    Release(Snapshot snapshot, Origin origin) {
        this.snapshot = snapshot;
        this.origin = origin;
    }

    /** {@return the number of the release, or 0 for a fallback} */
    public long number() {
        return snapshot.release();
    }

    /** {@return a text that identifies these settings} Releases that do not change them have the same one. */
    public String version() {
        return snapshot.version();
    }

    /** {@return whether the release is still being rolled out} */
    public boolean isStaged() {
        return snapshot.staged();
    }

    /** {@return where the settings have come from} */
    public Origin origin() {
        return origin;
    }

    /** {@return the keys of secrets, such as {@code db:password}} It has all keys if the server has not named them. */
    public Set<String> secretKeys() {
        return Set.copyOf(snapshot.secrets() == null ? keysByProperty().values() : snapshot.secrets());
    }

    /** {@return Concord's key for each name in {@link java.util.Properties}, such as {@code a:0} for {@code a[0]}} */
    public Map<String, String> keysByProperty() {
        return Keys.byProperty(snapshot.settings());
    }

    @Override
    public String toString() {
        return snapshot.toString();
    }

    Snapshot snapshot() {
        return snapshot;
    }
}
