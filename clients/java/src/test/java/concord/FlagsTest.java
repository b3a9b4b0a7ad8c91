package concord;

import static concord.BinderTest.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scenarios compare random flags with the server's results. */
class FlagsTest {
    private static Flags flag(String definition) {
        return TestFlags.of(Map.of("new", new FlagNode(json(definition)).value())).flags();
    }

    private static Flags filtered(boolean enabled, String filter) {
        return flag("{'enabled': " + enabled + ", 'conditions': {'client_filters': [" + filter + "]}}");
    }

    @Test
    void testCanSwitchFlagsAndUnknownOnesAreOff() {
        var test = TestFlags.of(Map.of("New", true));
        Flags flags = test.flags();
        assertTrue(flags.isEnabled("NEW", null));
        assertFalse(flags.isEnabled("other"));

        test.set("new", false);

        assertFalse(flags.isEnabled("New"));
        assertThrows(IllegalArgumentException.class, () -> test.set("new", "yes"));
    }

    @Test
    void largerPercentageKeepsItsUsers() {
        String filter = "{'name': 'Targeting', 'parameters': {'Audience': {'DefaultRolloutPercentage': %d}}}";
        Flags few = filtered(true, filter.formatted(10));
        Flags many = filtered(true, filter.formatted(30));

        List<String> chosen = IntStream.range(0, 2000).mapToObj(i -> "user-" + i)
                .filter(user -> few.isEnabled("new", user))
                .toList();

        assertEquals(200, chosen.size(), 40);
        assertTrue(chosen.stream().allMatch(user -> many.isEnabled("new", user)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"2020-01-01", "2020-01-01 08:00", "2020-01-01T08:00:00.1234567Z", "1 May 2019 13:59 GMT"})
    void windowOpensAtItsStart(String time) {
        String filter = "{'name': 'TimeWindow', 'parameters': {'%s': '" + time + "'}}";

        assertTrue(filtered(true, filter.formatted("Start")).isEnabled("new"));
        assertFalse(filtered(true, filter.formatted("End")).isEnabled("new"));
    }

    @Test
    void flagThatCannotBeEvaluatedThrowsUntilItIsSwitchedOff() {
        Flags broken = filtered(true, "{'name': 'Browser'}");

        assertEquals("invalid_flag", assertThrows(ConcordException.class, () -> broken.isEnabled("new")).code());
        assertFalse(filtered(false, "{'name': 'Browser'}").isEnabled("new"));
    }

    @Test
    void valueOfAVariantCannotBeChanged() {
        Variant variant = flag("""
                {'enabled': true, 'variants': [{'name': 'a', 'configuration_value': {'sizes': [1, true, 'b']}}],
                 'allocation': {'default_when_enabled': 'a'}}""").variant("new", "ann").orElseThrow();

        assertEquals(new Variant("a", Map.of("sizes", List.of(1, true, "b"))), variant);
        assertThrows(UnsupportedOperationException.class, ((Map<?, ?>) variant.value())::clear);
    }

    @Test
    void anyDefinitionIsEvaluatedOrInvalid() {
        String template = """
                {'enabled': true, 'variants': [{'name': 'a', 'status_override': ?, 'configuration_value': ?}, ?],
                 'allocation': {'percentile': [{'variant': 'a', 'from': ?, 'to': 100}], 'user': ?, 'seed': ?},
                 'conditions': {'client_filters': [{'name': 'TimeWindow', 'parameters': {'Start': ?}},
                   {'name': 'Targeting', 'parameters': {'Audience': {'Groups': ?, 'DefaultRolloutPercentage': ?}}}]}}
                """;
        String[] values = {"null", "null", "null", "50", "-1", "'2020-13-01'", "true", "[]", "[null]", "{'a': 1}"};
        var random = new Random(9);
        int invalid = 0;
        for (int i = 0; i < 1000; i++) {
            Flags flags = flag(Pattern.compile("\\?").matcher(template).replaceAll(hole -> values[random.nextInt(10)]));
            try {
                flags.variant("new", "ann", List.of("beta"));
            } catch (ConcordException e) {
                assertEquals("invalid_flag", e.code());
                invalid++;
            }
        }
        assertTrue(invalid > 100 && invalid < 900, invalid + " are invalid");
    }
}
