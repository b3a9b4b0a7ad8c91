package concord;

import static java.lang.System.Logger.Level.WARNING;

import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** The directory in which a client saves settings, flags and instances, for a start during an outage. */
final class Cache {
    static final String OFF = "off";
    private static final int PREFIX_LENGTH = 60;

    private final boolean isOff;
    private final Optional<Path> directory;
    private final boolean savesSecrets;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    Cache(Map<String, String> variables, List<String> endpoints) {
        String chosen = variables.get("CONCORD_CACHE_DIR");
        String cluster = hash(String.join(",", endpoints.stream().sorted().toList()));
        isOff = OFF.equalsIgnoreCase(chosen);
        directory = Optional.ofNullable(chosen).map(Path::of)
                .or(() -> dataHome(variables).map(home -> home.resolve(Path.of("concord", "clients", cluster))));
        savesSecrets = Boolean.parseBoolean(variables.get("CONCORD_CACHE_SECRETS"));
    }

    boolean savesSecrets() {
        return savesSecrets;
    }

    /** The file for a view in the directory, if there is one. The name is only for people. */
    Optional<CacheFile> file(String name, String view) {
        if (isOff) {
            return Optional.empty();
        }
        if (directory.isEmpty()) {
            warnOnce("there is no home directory");
        }
        String prefix = name.substring(0, Math.min(name.length(), PREFIX_LENGTH)).replaceAll("[^\\w-]", "-");
        return directory.map(folder -> file(folder.resolve(prefix + "-" + hash(view) + ".json"), view));
    }

    CacheFile file(Path path, String view) {
        return new CacheFile(path, view, this::warnOnce);
    }

    private void warnOnce(String reason) {
        if (!hasWarned.getAndSet(true)) {
            Worker.LOG.log(WARNING, "Cannot save for a start during an outage: {0}. "
                    + "Set CONCORD_CACHE_DIR to a writable directory, or to off.", reason);
        }
    }

    private static Optional<Path> dataHome(Map<String, String> variables) {
        return Optional.ofNullable(variables.get("XDG_DATA_HOME")).map(Path::of)
                .or(() -> Optional.ofNullable(variables.get("HOME")).map(home -> Path.of(home, ".local", "share")))
                .or(() -> Optional.ofNullable(variables.get("LOCALAPPDATA")).map(Path::of));
    }

    private static String hash(String text) {
        return HexFormat.of().formatHex(Sha256.of(text), 0, 8);
    }
}
