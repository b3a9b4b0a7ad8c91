package concord;

import static java.lang.System.Logger.Level.WARNING;

import java.util.Optional;

/** Decides which settings of a subscription are saved. */
final class LastKnownGood {
    private final String scope;
    private final Optional<CacheFile> file;
    private final boolean savesSecrets;
    private boolean hasWarned;

    LastKnownGood(String scope, Optional<CacheFile> file, boolean savesSecrets) {
        this.scope = scope;
        this.file = file;
        this.savesSecrets = savesSecrets;
    }

    static LastKnownGood none() {
        return new LastKnownGood("", Optional.empty(), false);
    }

    Optional<Snapshot> load() {
        return file.flatMap(one -> one.load(Snapshot::isWhole)).map(Snapshot::of);
    }

    void save(Snapshot snapshot) {
        if (file.isEmpty() || snapshot.staged()) { // A staged release may still be taken back.
            return;
        }
        if (savesSecrets || !snapshot.mayHaveSecrets()) {
            file.get().save(snapshot.toJson());
            return;
        }
        file.get().delete(); // The next start must not go back to older settings.
        if (!hasWarned) {
            hasWarned = true;
            Worker.LOG.log(WARNING, "{0}: the settings are not saved for a start during an outage, because {1}. "
                    + "To save them unencrypted, set CONCORD_CACHE_SECRETS=true.",
                    scope, snapshot.secrets() == null ? "the server does not name its secrets" : "they have secrets");
        }
    }

    /** Takes back settings that were saved before they turned out to be bad. */
    void forget(String version) {
        if (load().filter(saved -> saved.version().equals(version)).isPresent()) {
            file.get().delete();
        }
    }
}
