package concord;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CacheFileTest {
    private final Logger logger = Logger.getLogger("concord");
    private final List<LogRecord> warnings = new ArrayList<>();

    private static LastKnownGood file(Path path, String view) {
        return new LastKnownGood("a/b", Optional.of(new CacheFile(path, view, Assertions::fail)), true);
    }

    private static LastKnownGood inDirectory(Map<String, String> variables, String... endpoints) {
        return new SettingsOptions<>("a/b").lastKnownGood(new Cache(variables, List.of(endpoints)));
    }

    private static Snapshot snapshot(boolean staged, List<String> secrets) {
        return new Snapshot("v", 1, 2, staged, Json.object(), Json.object(), secrets);
    }

    @BeforeEach
    void collectWarnings() {
        logger.setFilter(entry -> !warnings.add(entry));
    }

    @AfterEach
    void printWarnings() {
        logger.setFilter(null);
    }

    @Test
    void anySettingsComeBackWholeOrNotAtAll(@TempDir Path folder) throws IOException {
        var random = new Random(3);
        Path path = folder.resolve("cache/shop.json");
        for (int i = 0; i < 40; i++) {
            String text = new String(random.ints(8, 0, i % 2 == 0 ? 128 : 0xd800).toArray(), 0, 8) + "😀";
            var settings = Json.object().put(text, text).put("n", random.nextInt()).putNull("none");
            settings.set("list", BinderTest.json("[1.10, 1234e56, 123456789012345678901234567890, {}]"));
            var spellings = i % 3 == 0 ? Json.object().put("on", "True") : Json.object();
            long revision = random.nextLong(Long.MAX_VALUE);
            var snapshot = new Snapshot("v" + i, random.nextInt(1000), revision, false, settings, spellings,
                    i % 2 == 0 ? null : List.of(text));

            file(path, "a/b/@").save(snapshot);
            assertEquals(Optional.of(snapshot), file(path, "a/b/@").load());
            assertTrue(Files.readString(path).contains("[1.10,1234e56,"));

            byte[] whole = Files.readAllBytes(path);
            Files.write(path, Arrays.copyOf(whole, random.nextInt(whole.length)));
            assertTrue(file(path, "a/b/@").load().isEmpty());
        }
        assertEquals(40, warnings.size());
        assertEquals(1, path.getParent().toFile().list().length);
    }

    @Test
    void defaultDirectoryIsPrivateAndBelongsToOneCluster(@TempDir Path home) throws IOException {
        var variables = Map.of("HOME", home.toString());

        inDirectory(variables, "a", "b").save(snapshot(false, List.of()));

        assertTrue(inDirectory(variables, "b", "a").load().isPresent());
        assertTrue(inDirectory(variables, "c").load().isEmpty());
        assertTrue(inDirectory(Map.of("HOME", home.toString(), "CONCORD_CACHE_DIR", "off"), "a", "b").load().isEmpty());
        Path cluster = home.resolve(".local/share/concord/clients").toFile().listFiles()[0].toPath();
        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(cluster)));
    }

    @Test
    void settingsThatMayHaveSecretsRemoveTheFileWithOneWarning(@TempDir Path folder) {
        LastKnownGood file = inDirectory(Map.of("CONCORD_CACHE_DIR", folder.toString()));
        for (List<String> secrets : Arrays.asList(List.of("password"), null)) {
            file.save(snapshot(false, List.of()));
            file.save(snapshot(true, secrets));
            assertTrue(file.load().isPresent());

            file.save(snapshot(false, secrets));
            assertEquals(0, folder.toFile().list().length);
        }
        assertEquals(1, warnings.size());
    }

    @Test
    void directoryThatCannotBeUsedGivesOneWarning(@TempDir Path folder) throws IOException {
        Path blocked = Files.createFile(folder.resolve("file")).resolve("cache");
        for (var variables : List.of(Map.<String, String>of(), Map.of("CONCORD_CACHE_DIR", blocked.toString()))) {
            var cache = new Cache(variables, List.of());
            warnings.clear();

            List.of("one", "two").forEach(view -> cache.file(view, view).ifPresent(file -> file.save(Json.object())));

            assertEquals(1, warnings.size());
        }
    }

    @Test
    void fileOfAnotherViewOrFormatIsIgnored(@TempDir Path folder) throws IOException {
        Path path = folder.resolve("shop.json");
        file(path, "a/b/@").save(new Snapshot("v", 1, 2, false, Json.object(), Json.object(), null));
        assertTrue(file(path, "a/c/@").load().isEmpty());

        Files.writeString(path, Files.readString(path).replace("\"format\":1", "\"format\":2"));
        assertTrue(file(path, "a/b/@").load().isEmpty());
    }
}
