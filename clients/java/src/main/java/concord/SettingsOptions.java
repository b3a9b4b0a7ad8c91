package concord;

import concord.Decoder.Decoded;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Which settings to read, and what to do with them.
 *
 * @param <T> the type of the settings
 */
public final class SettingsOptions<T> {
    private static final Consumer<Object> NOTHING = value -> { };

    private final String scope;
    private final Map<String, String> labels = new TreeMap<>();
    private List<String> names = List.of();
    private Consumer<? super T> validator = NOTHING;
    private BiConsumer<Release, ? super T> listener = (release, value) -> { };
    private Path cacheFile;
    private T fallback;
    private boolean isProvisional;

    SettingsOptions(String scope) {
        if (!scope.matches("[^/]+/[^/]+")) {
            throw new IllegalArgumentException("'" + scope + "' is not APPLICATION/ENVIRONMENT, such as orders/prod.");
        }
        this.scope = scope;
    }

    /**
     * Stacks these configurations instead of {@code application}.
     *
     * @param names the names of the configurations
     * @return these options
     */
    public SettingsOptions<T> names(String... names) {
        this.names = List.of(names);
        return this;
    }

    /**
     * Adds a label. Labels select overlays and rollout steps.
     *
     * @param name such as {@code zone}
     * @param value such as {@code eu-1}
     * @return these options
     */
    public SettingsOptions<T> label(String name, String value) {
        labels.put(name, Objects.requireNonNull(value));
        return this;
    }

    /**
     * Checks each value, also the first. It must have no side effects, because it also gets settings that are not
     * published: the server asks before a release, and refuses to publish what would be rejected.
     *
     * @param validator throws to reject the release
     * @return these options
     */
    public SettingsOptions<T> validate(Consumer<? super T> validator) {
        this.validator = Objects.requireNonNull(validator);
        return this;
    }

    /**
     * Gets each valid value after the first, before it becomes current. It runs in the thread of the subscription, and
     * should end within 10 seconds.
     *
     * @param listener throws to reject the release
     * @return these options
     */
    public SettingsOptions<T> onChange(Consumer<? super T> listener) {
        Objects.requireNonNull(listener);
        return onRelease((release, value) -> listener.accept(value));
    }

    /**
     * Takes the place of {@link #onChange}, for a listener that also needs the release.
     *
     * @param listener throws to reject the release
     * @return these options
     */
    public SettingsOptions<T> onRelease(BiConsumer<Release, ? super T> listener) {
        this.listener = Objects.requireNonNull(listener);
        return this;
    }

    /**
     * Keeps the last known good settings in this file, instead of the client's cache directory.
     *
     * @param file gets the mode 0600
     * @return these options
     */
    public SettingsOptions<T> cacheFile(Path file) {
        cacheFile = Objects.requireNonNull(file);
        return this;
    }

    /**
     * Lets a subscription start with this value if nothing is published yet, or if no server answers and no settings
     * are saved. The first release then arrives as a change.
     *
     * @param value is not validated
     * @return these options
     */
    public SettingsOptions<T> orElse(T value) {
        fallback = Objects.requireNonNull(value);
        return this;
    }

    /**
     * Neither saves settings nor reports them as applied until {@link Subscription#confirm}. It is for a framework that
     * knows only at the end of its start whether they work.
     *
     * @return these options
     */
    public SettingsOptions<T> provisional() {
        isProvisional = true;
        return this;
    }

    Optional<T> fallback() {
        return Optional.ofNullable(fallback);
    }

    boolean isProvisional() {
        return isProvisional;
    }

    String scope() {
        return scope;
    }

    Target target() {
        String[] parts = scope.split("/");
        return Target.of("apps", parts[0], parts[1], "effective")
                .withEach("name", names)
                .withEach("label", pairs())
                .with("values", "typed");
    }

    LastKnownGood lastKnownGood(Cache cache) {
        String view = scope + "/" + String.join("+", names) + "@" + String.join(",", pairs());
        var file = cacheFile == null ? cache.file(view, view) : Optional.of(cache.file(cacheFile, view));
        return new LastKnownGood(scope, file, cache.savesSecrets());
    }

    /** Identifies the code that validates. It is null for a type such as Map without a validator, which accepts all. */
    String fingerprint(Class<T> type) {
        if (validator != NOTHING) {
            return Fingerprint.of(type, validator.getClass());
        }
        return type.getClassLoader() == null ? null : Fingerprint.of(type);
    }

    /** Binds and validates. */
    Decoded<T> check(Snapshot snapshot, Decoder<T> decoder) {
        return rejecting(snapshot, subject -> {
            Decoded<T> decoded = decoder.decode(snapshot.spelled(), subject);
            validator.accept(decoded.value());
            return decoded;
        });
    }

    /** Calls the listener. */
    void announce(Release release, T value) {
        rejecting(release.snapshot(), subject -> {
            listener.accept(release, value);
            return null;
        });
    }

    /** Turns whatever the application's code throws into a {@link RejectedException}. */
    private <R> R rejecting(Snapshot snapshot, Function<String, R> work) {
        String subject = "Release " + snapshot.release() + " of " + scope;
        try {
            return work.apply(subject);
        } catch (RejectedException e) {
            throw e;
        } catch (Exception | Error e) { // An Error would otherwise end the thread, and no release would follow.
            throw new RejectedException(subject, "", e);
        }
    }

    private List<String> pairs() {
        return labels.entrySet().stream().map(label -> label.getKey() + "=" + label.getValue()).sorted().toList();
    }
}
