package concord;

import java.util.Objects;

/**
 * The current settings of a service. It is thread-safe. {@link ConcordClient#subscribe} makes one, and
 * {@link TestSettings} one for unit tests.
 *
 * @param <T> the type of the settings
 */
public final class Subscription<T> implements AutoCloseable {
    private final SettingsState<T> state;
    private final Feed feed;

    Subscription(SettingsState<T> state, Feed feed) {
        this.state = state;
        this.feed = feed;
    }

    /** {@return the newest valid settings} This takes no lock and allocates nothing. Read it once for a whole task. */
    public T value() {
        return state.value();
    }

    /** {@return the number of the release that is applied} */
    public long release() {
        return state.release().number();
    }

    /** {@return the release that is applied, and where it has come from} */
    public Release applied() {
        return state.release();
    }

    /** Ends a {@linkplain SettingsOptions#provisional() provisional} start: saves and reports the settings. */
    public void confirm() {
        state.confirm();
        feed.report();
    }

    /**
     * Rejects settings that have turned out to be bad after they were applied, which stops their rollout. The value
     * goes back to the previous settings, or else to the last known good ones, without a callback. If there are none,
     * it stays.
     *
     * @param release from {@link #applied} or {@link SettingsOptions#onRelease}
     * @param reason what the console shows
     * @return false if other settings are applied by now, so that nothing has changed
     */
    public boolean reject(Release release, String reason) {
        boolean isRejected = state.reject(release.version(), reason);
        if (isRejected) {
            feed.report();
        }
        return isRejected;
    }

    /**
     * Replaces the keys that the subscription reports as used. It is for code that binds settings by itself.
     *
     * @param usage goes to the server with the next poll, or with {@link #confirm}
     */
    public void reportUsage(KeyUsage usage) {
        state.reportUsage(Objects.requireNonNull(usage));
    }

    /** Waits for a running callback, and tells the servers, which would otherwise list the instance as lost. */
    @Override
    public void close() {
        feed.close();
    }
}
