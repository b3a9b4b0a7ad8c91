package concord;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Feature flags, evaluated in this process for the same users as in .NET. It is thread-safe.
 * {@link ConcordClient#flags} makes them, and {@link TestFlags} for unit tests.
 *
 * <p>An unknown flag is off. One that cannot be evaluated, such as one with a custom filter, throws a
 * {@link ConcordException} with the code {@code invalid_flag}.
 */
public final class Flags implements AutoCloseable {
    private final Subscription<Map<String, Flag>> subscription;

    Flags(Subscription<Map<String, Flag>> subscription) {
        this.subscription = subscription;
    }

    /**
     * Evaluates a flag without a user.
     *
     * @param name the name of the flag, in any letter case
     * @return whether it is on
     */
    public boolean isEnabled(String name) {
        return isEnabled(name, "");
    }

    /**
     * Evaluates a flag for a user.
     *
     * @param name the name of the flag, in any letter case
     * @param user the id of the user, or null
     * @return whether it is on
     */
    public boolean isEnabled(String name, String user) {
        return isEnabled(name, user, List.of());
    }

    /**
     * Evaluates a flag for a user in groups.
     *
     * @param name the name of the flag, in any letter case
     * @param user the id of the user, or null
     * @param groups the groups of the user
     * @return whether it is on
     */
    public boolean isEnabled(String name, String user, Collection<String> groups) {
        return evaluate(name, user, groups).isOn();
    }

    /**
     * Finds the variant for a user.
     *
     * @param name the name of the flag, in any letter case
     * @param user the id of the user, or null
     * @return the variant, if the flag allocates one
     */
    public Optional<Variant> variant(String name, String user) {
        return variant(name, user, List.of());
    }

    /**
     * Finds the variant for a user in groups.
     *
     * @param name the name of the flag, in any letter case
     * @param user the id of the user, or null
     * @param groups the groups of the user
     * @return the variant, if the flag allocates one
     */
    public Optional<Variant> variant(String name, String user, Collection<String> groups) {
        return Optional.ofNullable(evaluate(name, user, groups).variant());
    }

    /** Stops following the flags. They keep their last values. */
    @Override
    public void close() {
        subscription.close();
    }

    private Flag.Result evaluate(String name, String user, Collection<String> groups) {
        Flag flag = subscription.value().get(name.toLowerCase(Locale.ROOT));
        if (flag == null) {
            return Flag.Result.OFF;
        }
        return flag.evaluate(new FlagRule.User(Objects.requireNonNullElse(user, ""), groups));
    }
}
