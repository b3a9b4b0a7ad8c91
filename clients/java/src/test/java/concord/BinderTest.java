package concord;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BinderTest {
    record Values(int batch, long limit, double share, boolean on, Duration pause, String name) { }

    record Pool(int size) {
        Pool {
            if (size < 0) {
                throw new IllegalArgumentException(size + " is negative");
            }
        }
    }

    record Wide(
            Integer count, Byte small, Float share, Boolean on, Duration pause, String name, DayOfWeek day, URI uri,
            UUID id, Instant since, Pool pool, List<Pool> pools, Map<Integer, Long> limits, int[] ports,
            byte[] bytes, boolean[] switches, float[] shares) { }

    static class Base {
        private int batch;

        int batch() {
            return batch;
        }
    }

    static final class Fields extends Base {
        private final Object lock = new Object();
        private transient int uses;
        private Pool pool;
    }

    static final class Bean {
        private int size = 7;

        public void setSize(int size) {
            this.size = new Pool(size).size();
        }
    }

    static JsonNode json(String text) {
        return Json.parse(text.replace('\'', '"').getBytes(UTF_8));
    }

    static <T> T bind(String text, Class<T> type) {
        return bind(json(text), type);
    }

    private static <T> T bind(JsonNode settings, Class<T> type) {
        return new Binder<>(type).decode(settings, "Release 1").value();
    }

    static String reason(String text, Class<?> type) {
        return assertThrows(RejectedException.class, () -> bind(text, type)).reason();
    }

    @Test
    void aStringKeepsTheSpellingOfABoolean() {
        record Spelled(String text, String plain, boolean on, Map<String, List<String>> group, Object any) { }

        var settings = Snapshot.of(json("""
                {"settings": {"TEXT": true, "plain": true, "on": true, "group": {"list": [true, false]}, "any": false},
                 "spellings": {"TEXT": "True", "on": "True", "group:list:1": "FALSE", "any": "False"}}""")).spelled();

        assertEquals(
                new Spelled("True", "true", true, Map.of("list", List.of("true", "FALSE")), false),
                bind(settings, Spelled.class));
        assertEquals("FALSE", bind(settings, Properties.class).getProperty("group.list[1]"));
    }

    @Test
    void typedValuesAndTheirStringsBindAlikeInAnyLetterCase() {
        var random = new Random(1);
        for (int i = 0; i < 500; i++) {
            var values = new Values(random.nextInt(), random.nextLong(), random.nextGaussian() * 1e9,
                    random.nextBoolean(), Duration.ofMillis(random.nextInt()), "n" + random.nextInt());
            String pause = random.nextBoolean() ? values.pause().toString() : values.pause().toMillis() + "ms";
            String text = "{'Batch': `%d`, 'LIMIT': `%d`, 'share': `%s`, 'oN': `%s`, 'pause': '%s', 'name': '%s'}"
                    .formatted(values.batch(), values.limit(), values.share(), values.on(), pause, values.name());

            assertEquals(values, bind(text.replace("`", ""), Values.class));
            assertEquals(values, bind(text.replace("`", "'"), Values.class));
        }
    }

    @Test
    void anyValueBindsOrIsRejectedWithItsKeyAndWithoutItsText() {
        var random = new Random(2);
        var components = Wide.class.getRecordComponents();
        int rejected = 0;
        for (int i = 0; i < 3000; i++) {
            String key = components[random.nextInt(components.length)].getName();
            String text = "{'" + key + "': " + anyValue(random, 2) + "}";
            try {
                bind(text, Wide.class);
            } catch (RejectedException e) {
                var trace = new StringWriter();
                e.printStackTrace(new PrintWriter(trace));
                assertTrue(e.reason().startsWith(key + ":"), text + " gave " + e.reason());
                assertFalse((e.reason() + trace).matches("(?s).*(hunter|987654321).*"), text + " gave " + trace);
                rejected++;
            }
        }
        assertTrue(rejected > 1000);
    }

    private static String anyValue(Random random, int depth) {
        String[] scalars = {"'hunter 2'", "''", "null", "true", "1", "0.987654321", "987654321987654321987654321"};
        return switch (depth == 0 ? 3 : random.nextInt(6)) {
            case 0 -> "[" + anyValue(random, depth - 1) + "]";
            case 1 -> "{'size': " + anyValue(random, depth - 1) + "}";
            case 2 -> "{'1': " + anyValue(random, depth - 1) + "}";
            default -> scalars[random.nextInt(scalars.length)];
        };
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "{'count': 2.5}            | count: must be a 32-bit integer",
        "{'count': 3000000000}     | count: must be a 32-bit integer",
        "{'count': ''}             | count: must be a 32-bit integer",
        "{'count': 'null'}         | count: must be a 32-bit integer",
        "{'count': true}           | count: must be a 32-bit integer",
        "{'count': '1e999999999'}  | count: must be a 32-bit integer",
        "{'small': 200}            | small: must be an 8-bit integer",
        "{'share': 1e40}           | share: must be a number",
        "{'share': 'NaN'}          | share: must be a number",
        "{'on': 7}                 | on: must be true or false",
        "{'pause': 30}             | pause: must be a duration, such as 30s",
        "{'pause': '1m30'}         | pause: must be a duration, such as 30s",
        "{'name': ['a']}           | name: must be a valid String",
        "{'day': 1}                | day: must be a valid DayOfWeek",
        "{'pools': 'a'}            | pools: must be a list",
        "{'ports': [2.5]}          | ports:0: must be a 32-bit integer",
        "{'ports': [1, null]}      | ports:1: has no value, and must be a 32-bit integer",
        "{'ports': 1}              | ports: must be a list",
        "{'bytes': [1, 200]}       | bytes:1: must be an 8-bit integer",
        "{'switches': [7]}         | switches:0: must be true or false",
        "{'shares': [1e300]}       | shares:0: must be a number",
        "{'since': 'now'}          | since: must be a time, such as 2027-03-31T08:00:00Z",
        "{'pool': {}}              | pool:size: has no value, and must be a 32-bit integer",
        "{'pools': [{'size': null}]} | pools:0:size: has no value, and must be a 32-bit integer",
        "{'pool': {'size': -1}}    | pool: -1 is negative",
    })
    void wrongValueIsNeverAZero(String text, String expected) {
        assertEquals(expected, reason(text, Wide.class));
    }

    @Test
    void stringsKeepTheirTextAndOtherComponentsMayBeMissing() {
        assertEquals("1.10", bind("{'name': 1.10}", Wide.class).name());
        assertEquals("1234e56", bind("{'name': 1234e56}", Wide.class).name());
        assertEquals("12e345678901", bind("{'name': 12e345678901}", Wide.class).name());
        assertEquals("true", bind("{'name': true}", Wide.class).name());
        assertEquals("", bind("{'name': ''}", Wide.class).name());
        assertNull(bind("{'other': 1}", Wide.class).count());
    }

    @Test
    void beanKeepsItsDefaultAndMayRefuse() {
        assertEquals(7, bind("{}", Bean.class).size);
        assertEquals("size: -1 is negative", reason("{'size': -1}", Bean.class));
    }

    @Test
    void fieldsOfAnyVisibilityAreBound() {
        Fields fields = bind("{'Batch': '5', 'uses': 1, 'pool': {'size': 2}}", Fields.class);

        assertEquals(5, fields.batch());
        assertEquals(new Pool(2), fields.pool);
        assertEquals(0, fields.uses);
        assertEquals("batch: must be a 32-bit integer", reason("{'batch': 'a'}", Fields.class));
    }

    @Test
    void primitiveArraysAreBound() {
        Wide wide = bind("{'ports': [1, '2'], 'bytes': [-128], 'switches': []}", Wide.class);

        assertArrayEquals(new int[] {1, 2}, wide.ports());
        assertArrayEquals(new byte[] {-128}, wide.bytes());
        assertArrayEquals(new boolean[0], wide.switches());
        assertArrayEquals(new byte[] {1, 2}, bind("{'bytes': 'AQI='}", Wide.class).bytes());
    }

    @Test
    void propertiesHaveSpringsKeys() {
        assertEquals(
                Map.of("db.hosts[0].port", "1", "db.none", "", "db[/a]", "b", "log", "true", "log.level", ""),
                bind("{'db': {'hosts': [{'port': 1}], 'none': null, '[/a]': 'b'}, 'log': true, 'log:level': []}",
                        Properties.class));
    }

    @Test
    void changedKeysHaveTheServersSpelling() {
        assertEquals(
                List.of("a:1", "b:c", "d"),
                Keys.changed(json("{'a': [1], 'b': {'c': 1}, 'd': null}"), json("{'a': [1, 2], 'b': {'c': '1'}}")));
    }
}
