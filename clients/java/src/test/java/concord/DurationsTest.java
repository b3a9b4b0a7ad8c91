package concord;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DurationsTest {
    private static Optional<Duration> parse(String text) {
        try {
            return Optional.of(Durations.parse(text));
        } catch (DateTimeException | ArithmeticException e) {
            return Optional.empty();
        }
    }

    @Test
    void grammarIsThatOfAllClients() throws IOException {
        JsonNode table = Json.parse(Files.readAllBytes(Path.of("../scenarios/durations.json")));

        for (var valid : Json.fields(table.required("valid"))) {
            assertEquals(Duration.ofMillis(valid.getValue().asLong()), Durations.parse(valid.getKey()));
        }
        for (String invalid : Json.texts(table.required("invalid"))) {
            assertEquals(Optional.empty(), parse(invalid), invalid);
        }
    }

    @Test
    void allSpellingsOfADurationAgree() {
        var random = new Random(6);
        for (int i = 0; i < 500; i++) {
            var time = Duration.ofMillis(random.nextLong(1L << 38));
            Object[] parts =
                {time.toDays(), time.toHoursPart(), time.toMinutesPart(), time.toSecondsPart(), time.toMillisPart()};
            for (String text : List.of(
                    time.toString(),
                    time.toMillis() + " milliseconds",
                    String.format(Locale.ROOT, "%dd%dh%dm%ds%dms", parts),
                    String.format(Locale.ROOT, "%d.%02d:%02d:%02d.%03d", parts))) {
                assertEquals(time, Durations.parse(text), text);
                assertEquals(time.negated(), Durations.parse("-" + text), text);
            }
        }
        assertEquals(Duration.ofSeconds(20), Durations.parse("20 seconds"));
    }

    @Test
    void anyTextIsRefusedOrHasAUnit() {
        var random = new Random(7);
        String alphabet = "0199.:-PTSsmhd ";
        for (int i = 0; i < 20_000; i++) {
            int[] letters = random.ints(random.nextInt(8), 0, alphabet.length()).map(alphabet::charAt).toArray();
            String text = new String(letters, 0, letters.length);

            assertTrue(parse(text).isEmpty() || text.matches("-?0|.*[:A-Za-z].*"), text);
        }
    }
}
