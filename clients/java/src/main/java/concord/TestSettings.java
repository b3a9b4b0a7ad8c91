package concord;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A subscription for unit tests, which needs no server, thread or file. Values are bound and validated as a release is.
 *
 * <pre>{@code
 * var settings = TestSettings.of(Settings.class, Map.of("batch", 10));
 * var billing = new Billing(settings.subscription());
 * settings.publish(Map.of("batch", 20));
 * }</pre>
 *
 * @param <T> the type of the settings
 */
public final class TestSettings<T> {
    private final SettingsState<T> state;
    private final Subscription<T> subscription;
    private long release;

    TestSettings(Decoder<T> decoder, Map<String, ?> values, Consumer<SettingsOptions<T>> configure) {
        var options = new SettingsOptions<T>("test/test");
        configure.accept(options);
        state = new SettingsState<>(options, decoder, LastKnownGood.none());
        subscription = new Subscription<>(state, Feed.NONE);
        publish(values);
    }

    /**
     * Starts with these values.
     *
     * @param <T> the type of the settings
     * @param type what to bind them to
     * @param values as for {@link #publish}
     * @return the settings
     */
    public static <T> TestSettings<T> of(Class<T> type, Map<String, ?> values) {
        return of(type, values, options -> { });
    }

    /**
     * Starts with these values.
     *
     * @param <T> the type of the settings
     * @param type what to bind them to
     * @param values as for {@link #publish}
     * @param configure sets a validator and a callback
     * @return the settings
     */
    public static <T> TestSettings<T> of(Class<T> type, Map<String, ?> values, Consumer<SettingsOptions<T>> configure) {
        return new TestSettings<>(new Binder<>(type), values, configure);
    }

    /** {@return the subscription for the code under test} */
    public Subscription<T> subscription() {
        return subscription;
    }

    /**
     * Replaces all settings. The callback has run when this returns.
     *
     * @param values maps, lists, numbers and booleans. Anything else, such as a Duration, counts as its text.
     * @throws RejectedException if the values are not valid, or the callback throws. The old value stays.
     */
    public synchronized void publish(Map<String, ?> values) {
        release++;
        state.offer(new Snapshot("v" + release, release, release, false, Json.of(values), Json.object(), List.of()));
    }
}
