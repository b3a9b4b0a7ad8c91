package concord;

import java.util.HashMap;
import java.util.Map;

/**
 * Flags for unit tests, which need no server, thread or file.
 *
 * <pre>{@code
 * var flags = TestFlags.of(Map.of("new-checkout", true));
 * var checkout = new Checkout(flags.flags());
 * flags.set("new-checkout", false);
 * }</pre>
 */
public final class TestFlags {
    private final Map<String, Object> definitions = new HashMap<>();
    private final TestSettings<Map<String, Flag>> settings = new TestSettings<>(Flag::decode, Map.of(), none -> { });
    private final Flags flags = new Flags(settings.subscription());

    private TestFlags() {
    }

    /**
     * Starts with these flags. All others are off.
     *
     * @param values as for {@link #set}, by the names of the flags
     * @return the flags
     */
    public static TestFlags of(Map<String, ?> values) {
        var flags = new TestFlags();
        values.forEach(flags::set);
        return flags;
    }

    /** {@return the flags for the code under test} */
    public Flags flags() {
        return flags;
    }

    /**
     * Adds or replaces a flag.
     *
     * @param name the name of the flag
     * @param value true, false, or a map with a whole definition, such as one with variants
     */
    public synchronized void set(String name, Object value) {
        if (!(value instanceof Boolean || value instanceof Map)) {
            throw new IllegalArgumentException("The flag " + name + " must be true, false or a map.");
        }
        definitions.keySet().removeIf(name::equalsIgnoreCase);
        definitions.put(name, value instanceof Boolean ? Map.of("enabled", value) : value);
        settings.publish(definitions);
    }
}
