package concord;

import static java.lang.System.Logger.Level.WARNING;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** One saved answer, which only its owner can read. No failure is thrown, because a service works without the file. */
final class CacheFile {
    private static final int FORMAT = 1;

    private final Path path;
    private final String view;
    private final Consumer<String> onWriteFailure;
    private ObjectNode saved;

    /** The view identifies the request that was answered. */
    CacheFile(Path path, String view, Consumer<String> onWriteFailure) {
        this.path = path.toAbsolutePath();
        this.view = view;
        this.onWriteFailure = onWriteFailure;
    }

    Optional<JsonNode> load(Predicate<JsonNode> isWhole) {
        if (!Files.exists(path)) {
            return Optional.empty();
        }
        try {
            JsonNode stored = Json.parse(Files.readAllBytes(path));
            if (stored.path("format").intValue() == FORMAT && view.equals(stored.path("view").textValue())
                    && isWhole.test(stored)) {
                return Optional.of(stored);
            }
            Worker.LOG.log(WARNING, "Ignoring {0}: it is damaged, or of another view or format", path);
        } catch (IOException e) {
            Worker.LOG.log(WARNING, "Ignoring {0}: {1}", path, e.toString());
        }
        return Optional.empty();
    }

    void save(ObjectNode content) {
        if (content.equals(saved)) {
            return;
        }
        try {
            replace(Json.object().put("format", FORMAT).put("view", view).setAll(content));
            saved = content;
        } catch (IOException e) {
            onWriteFailure.accept(e.toString());
        }
    }

    void delete() {
        saved = null;
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            onWriteFailure.accept(e.toString());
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
                file.write(Json.write(content));
                file.getFD().sync();
            }
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }
}
