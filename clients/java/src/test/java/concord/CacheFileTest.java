package concord;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CacheFileTest {
    private final Logger logger = Logger.getLogger("concord");
    private final List<LogRecord> warnings = new ArrayList<>();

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
            settings.set("list", BinderTest.json("[1.10, 123456789012345678901234567890, {}]"));
            var spellings = i % 3 == 0 ? Json.object().put("on", "True") : Json.object();
            long revision = random.nextLong(Long.MAX_VALUE);
            var snapshot = new Snapshot("v" + i, random.nextInt(1000), revision, settings, spellings);

            new CacheFile(path, "a/b/@").save(snapshot);
            assertEquals(Optional.of(snapshot), new CacheFile(path, "a/b/@").load());

            byte[] whole = Files.readAllBytes(path);
            Files.write(path, Arrays.copyOf(whole, random.nextInt(whole.length)));
            assertTrue(new CacheFile(path, "a/b/@").load().isEmpty());
        }
        assertEquals(40, warnings.size());
        assertEquals(1, path.getParent().toFile().list().length);
    }

    @Test
    void fileOfAnotherViewOrFormatIsIgnored(@TempDir Path folder) throws IOException {
        Path path = folder.resolve("shop.json");
        new CacheFile(path, "a/b/@").save(new Snapshot("v", 1, 2, Json.object(), Json.object()));
        assertTrue(new CacheFile(path, "a/c/@").load().isEmpty());

        Files.writeString(path, Files.readString(path).replace("\"format\":1", "\"format\":2"));
        assertTrue(new CacheFile(path, "a/b/@").load().isEmpty());
    }
}
