package concord;

import static concord.BinderTest.bind;
import static concord.BinderTest.json;
import static concord.BinderTest.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import concord.BinderTest.Pool;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.Period;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How keys find their fields. */
class ArrangementTest {
    enum Picking { OLDEST_FIRST, NEAREST }

    record Store(Integer maxPoolSize, List<String> hosts) { }

    record Depot(Store mainStore, List<Store> others, Map<String, Store> named, Optional<Store> spare) { }

    static final class Link {
        private String host;
        private int size;
        private Duration pause;
        private Picking picking;
        private List<String> tags = List.of("usual");
        private Optional<String> mirror;
        private Map<Picking, Store> stores;
    }

    static final class Presets {
        private static final Link SHARED = new Link();

        static {
            SHARED.size = 50;
            SHARED.pause = Duration.ofSeconds(3);
            SHARED.picking = Picking.NEAREST;
            SHARED.tags = List.of("shared");
            SHARED.stores = Map.of(Picking.NEAREST, new Store(1, null));
        }

        private Link link = SHARED;
        private Store store = new Store(7, List.of("a"));
        private List<Link> links;
    }

    static final class Setters {
        private int xOffset;
        private boolean isOpen;

        public int getXOffset() {
            return xOffset;
        }

        public void setXOffset(int value) {
            xOffset = new Pool(value).size();
        }

        public void setOpen(boolean value) {
            throw new IllegalStateException("stays closed");
        }
    }

    /** Kotlin compiles a data class with defaults to this form. */
    static final class FinalScalar {
        private final int batch = Integer.parseInt("5");
    }

    static final class FinalList {
        private final List<String> hosts;

        FinalList() {
            this(List.of("a"));
        }

        FinalList(List<String> hosts) {
            this.hosts = hosts;
        }
    }

    static final class Immutable {
        private final int maxSize;
        private final int twice;

        @JsonCreator
        Immutable(@JsonProperty("max-size") int maxSize) {
            this.maxSize = new Pool(maxSize).size();
            twice = 2 * maxSize;
        }
    }

    record Abstract(List<Optional<Runnable>> tasks) { }

    record WithClock(Clock clock) { }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
    @JsonSubTypes(@JsonSubTypes.Type(value = Disk.class, name = "disk"))
    interface Sink { }

    record Disk(int maxFiles) implements Sink { }

    record Address(String text) {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Address of(String text) {
            return new Address(text.toLowerCase(Locale.ROOT));
        }
    }

    static final class Annotated {
        private final transient Map<String, Object> rest = new HashMap<>();
        @JsonProperty("pool.size")
        private int size;
        @JsonAlias("old-name")
        private Address address;
        @JsonUnwrapped
        private Link link;
        private Sink sink;
        @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
        private List<Runnable> tasks;
        private Annotated next;

        @JsonAnySetter
        void put(String name, Object value) {
            rest.put(name, value);
        }
    }

    @Test
    void anySpellingAndNestingOfAKeyBindsAndIsReportedAsWritten() {
        var random = new Random(5);
        var binder = new Binder<>(Depot.class);
        for (int i = 0; i < 300; i++) {
            String group = spell(random, "main", "store");
            String field = spell(random, "max", "pool", "size");
            String separator = List.of("': {'", ".", ":").get(random.nextInt(3));
            String text = "{'" + group + separator + field + "': " + i + (separator.length() > 1 ? "}}" : "}");

            var decoded = binder.decode(json(text), "");

            assertEquals(i, decoded.value().mainStore().maxPoolSize(), text);
            assertEquals(Set.of(group + (".".equals(separator) ? "." : ":") + field), decoded.usage().live());
        }
    }

    private static String spell(Random random, String... words) {
        String text = String.join(List.of("", "-", "_").get(random.nextInt(3)), words);
        return random.nextBoolean() ? text : text.toUpperCase(Locale.ROOT);
    }

    @Test
    void spellingsWorkInListsMapsAndOptionals() {
        var store = new Store(1, List.of("a", "b"));
        String text = "{'max-pool-size': 1, 'hosts[1]': 'b', 'hosts.0': 'a'}";

        assertEquals(
                new Depot(null, List.of(store), Map.of("A.b-c", store), Optional.of(store)),
                bind("{'others': [S], 'named': {'A.b-c': S}, 'spare': S}".replace("S", text), Depot.class));
        assertEquals(new Depot(null, List.of(), Map.of(), Optional.empty()),
                bind("{'others': [], 'named': {}}", Depot.class));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', value = {
        "{'spare': {'max-pool-size': 1, 'MaxPoolSize': 1}} "
                + "| spare:MaxPoolSize: sets the same field as spare:max-pool-size",
        "{'spare': {'hosts': ['a']}, 'spare.hosts': ['b']} | spare.hosts: sets the same field as spare:hosts",
        "{'spare': 1, 'spare.hosts': ['b']}                | spare: sets the same field as spare.hosts",
        "{'spare': {'hosts[1]': 'b'}}                      | spare:hosts: must be a list",
        "{'spare': {'maxPoolSize.min': 1}}                 | spare:maxPoolSize: must be a 32-bit integer",
    })
    void ambiguousKeysAreRejected(String text, String expected) {
        assertEquals(expected, reason(text, Depot.class));
    }

    @Test
    void mapOfPlainValuesHasWholeNames() {
        record Logs(Map<String, String> level, Map<String, Object> tree) { }

        String levels = "{'org': 'WARN', 'org:a_b': {'C': 'DEBUG'}}";
        Logs logs = bind("{'level': " + levels + ", 'tree': " + levels + "}", Logs.class);

        assertEquals(Map.of("org", "WARN", "org.a_b.C", "DEBUG"), logs.level());
        assertEquals(Map.of("org", "WARN", "org:a_b", Map.of("C", "DEBUG")), logs.tree());
    }

    @Test
    void missingKeysKeepTheValuesOfAPresetWhichIsNotChanged() {
        Presets presets = bind("{'link': {'host': 'a'}, 'store': {'hosts': ['b']}, 'links': [{}]}", Presets.class);

        Link link = presets.link;
        assertEquals(
                List.of("a", 50, Duration.ofSeconds(3), Picking.NEAREST, List.of("shared"), Optional.empty()),
                List.of(link.host, link.size, link.pause, link.picking, link.tags, link.mirror));
        assertEquals(Presets.SHARED.stores, link.stores);
        assertNull(Presets.SHARED.host);
        assertEquals(new Store(7, List.of("b")), presets.store);
        assertEquals(List.of("usual"), presets.links.get(0).tags);
    }

    @Test
    void noSetterIsBypassed() {
        assertEquals(5, bind("{'x-offset': 5}", Setters.class).getXOffset());
        assertEquals("xOffset: -5 is negative", reason("{'xOffset': -5}", Setters.class));
        assertEquals("isOpen: stays closed", reason("{'is-open': true}", Setters.class));
        assertEquals("isOpen: stays closed", reason("{'open': true}", Setters.class));
    }

    @Test
    void noConstructorIsBypassed() {
        Immutable bound = bind("{'maxSize': 2, 'twice': 9}", Immutable.class);

        assertEquals(List.of(2, 4), List.of(bound.maxSize, bound.twice));
        assertEquals("-2 is negative", reason("{'maxSize': -2}", Immutable.class));
    }

    @ParameterizedTest
    @ValueSource(classes = {FinalScalar.class, FinalList.class, Abstract.class, WithClock.class})
    void typeThatCannotBeBoundIsRefusedWithoutAnyKey(Class<?> type) {
        String message = assertThrows(IllegalArgumentException.class, () -> new Binder<>(type)).getMessage();

        assertTrue(message.startsWith(type.getName() + "."), message);
    }

    @Test
    void standardTypesAndThoseOfModulesAreBound() {
        record Standard(
                LocalDate day, ZoneId zone, Instant since, Period keep, OptionalInt some, OptionalInt none,
                Picking picking, Map<Picking, Path> files, TemperatureModule.Temperature cold) { }

        assertEquals(
                new Standard(LocalDate.of(2027, 3, 31), ZoneId.of("Europe/Lisbon"), Instant.EPOCH, Period.ofMonths(1),
                        OptionalInt.of(3), OptionalInt.empty(), Picking.OLDEST_FIRST,
                        Map.of(Picking.OLDEST_FIRST, Path.of("/a")), new TemperatureModule.Temperature(-18)),
                bind("""
                        {'day': '2027-03-31', 'zone': 'Europe/Lisbon', 'since': '1970-01-01T00:00:00Z', 'keep': 'P1M',
                         'some': '3', 'picking': 'oldest-first', 'files': {'OldestFirst': '/a'}, 'cold': '-18C'}""",
                        Standard.class));
    }

    @Test
    void jacksonsAnnotationsHold() {
        Annotated bound = bind("""
                {'pool': {'size': 2}, 'OLD_NAME': 'A', 'HOST': 'h', 'other-key': 1, 'next': {'pool.size': 3},
                 'sink': {'max-files': 4, 'kind': 'disk'}}""", Annotated.class);

        assertEquals(
                List.of(2, new Address("a"), "h", 3, new Disk(4)),
                List.of(bound.size, bound.address, bound.link.host, bound.next.size, bound.sink));
        assertEquals(1, bound.rest.get("other-key"));
    }

    @Test
    void usageHasTheKeysThatAreBoundAndThoseThatAreMissing() {
        JsonNode settings = json("{'MAIN_STORE': {'hosts': ['a'], 'colour': 1}, 'others': [], 'named': {}, 'x': 1}");

        assertEquals(
                new KeyUsage(Set.of("MAIN_STORE:hosts:0", "others"), Set.of(),
                        Set.of("MAIN_STORE:maxPoolSize", "spare")),
                new Binder<>(Depot.class).decode(settings, "").usage());
        assertNull(new Binder<>(Map.class).decode(settings, "").usage());
    }
}
