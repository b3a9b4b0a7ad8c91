package concord;

import java.util.Objects;

/**
 * What an instance says about itself. The registry and the gate {@code healthy} of a rollout see it.
 *
 * @param state whether it gets calls
 * @param note the reason, which people see in the console. It must not contain secrets.
 */
public record Health(State state, String note) {
    /** The states that an instance can choose. {@link Registration#drain} takes it out of service for good. */
    public enum State {
        /** It is not ready yet, and gets no calls. */
        STARTING,
        /** It works. */
        PASSING,
        /** It works and gets calls, but needs attention. */
        WARNING,
        /** It does not work, and gets no calls. */
        CRITICAL
    }

    /**
     * Refuses null.
     *
     * @param state whether it gets calls
     * @param note the reason, or the empty string
     */
    public Health {
        Objects.requireNonNull(state);
        Objects.requireNonNull(note);
    }

    /** {@return the health of an instance that is not ready yet} */
    public static Health starting() {
        return new Health(State.STARTING, "");
    }

    /** {@return the health of an instance that works} */
    public static Health passing() {
        return new Health(State.PASSING, "");
    }

    /**
     * {@return the health of an instance that works, but needs attention}
     *
     * @param note the reason
     */
    public static Health warning(String note) {
        return new Health(State.WARNING, note);
    }

    /**
     * {@return the health of an instance that does not work}
     *
     * @param note the reason
     */
    public static Health critical(String note) {
        return new Health(State.CRITICAL, note);
    }
}
