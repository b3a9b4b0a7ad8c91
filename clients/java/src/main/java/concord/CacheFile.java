package concord;

import static java.lang.System.Logger.Level.WARNING;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** The last known good settings. Only its owner can read the file, because they include secrets. */
final class CacheFile {
    private static final int FORMAT = 1;

    private final Path path;
    private final String view;
    private Snapshot saved;

    CacheFile(Path path, String view) {
        this.path = path.toAbsolutePath();
        this.view = view;
    }

    Optional<Snapshot> load() {
        try {
            JsonNode stored = Json.parse(Files.readAllBytes(path));
            if (stored.path("format").intValue() == FORMAT && view.equals(stored.path("view").textValue())
                    && stored.path("version").isTextual() && stored.path("settings").isObject()
                    && stored.path("release").canConvertToLong() && stored.path("revision").canConvertToLong()) {
                return Optional.of(Snapshot.of(stored));
            }
            Worker.LOG.log(WARNING, "Ignoring {0}: it is damaged, or of another view or format", path);
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            Worker.LOG.log(WARNING, "Ignoring {0}: {1}", path, e.toString());
        }
        return Optional.empty();
    }

    /** A failure is logged, because the service works without the file. */
    void save(Snapshot snapshot) {
        if (snapshot.equals(saved)) {
            return;
        }
        try {
            ObjectNode content = Json.object()
                    .put("format", FORMAT)
                    .put("view", view)
                    .put("version", snapshot.version())
                    .put("release", snapshot.release())
                    .put("revision", snapshot.revision())
                    .set("settings", snapshot.settings());
            replace(snapshot.spellings().isEmpty() ? content : content.set("spellings", snapshot.spellings()));
            saved = snapshot;
        } catch (IOException e) {
            Worker.LOG.log(WARNING, "Cannot write {0}: {1}", path, e.toString());
        }
    }

    private void replace(JsonNode content) throws IOException {
        Path folder = path.getParent();
        if (!Files.isDirectory(folder)) {
            if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                var ownerOnly = PosixFilePermissions.fromString("rwx------");
                Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(ownerOnly));
            } else {
                Files.createDirectories(folder);
            }
        }
        Path temporary = Files.createTempFile(folder, path.getFileName() + ".", null); // It has mode 0600.
        try {
            try (var file = new FileOutputStream(temporary.toFile())) {
                file.write(content.toString().getBytes(UTF_8));
                file.getFD().sync();
            }
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }
}
