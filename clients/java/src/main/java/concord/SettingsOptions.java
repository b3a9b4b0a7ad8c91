package concord;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;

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
    private Consumer<? super T> listener = NOTHING;
    private Path cacheFile;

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
        this.listener = Objects.requireNonNull(listener);
        return this;
    }

    /**
     * Keeps the last known good settings of a subscription, for a start without servers or with an invalid release.
     *
     * @param file holds secrets unencrypted, with mode 0600
     * @return these options
     */
    public SettingsOptions<T> cacheFile(Path file) {
        cacheFile = Objects.requireNonNull(file);
        return this;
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

    /** Returns null without a file. */
    CacheFile cache() {
        String view = scope + "/" + String.join("+", names) + "@" + String.join(",", pairs());
        return cacheFile == null ? null : new CacheFile(cacheFile, view);
    }

    /** Identifies the code that validates. It is null for a type such as Map without a validator, which accepts all. */
    String fingerprint(Class<T> type) {
        if (validator != NOTHING) {
            return Fingerprint.of(type, validator.getClass());
        }
        return type.getClassLoader() == null ? null : Fingerprint.of(type);
    }

    /** Binds and validates. */
    T accept(Snapshot snapshot, Class<T> type, boolean isChange) {
        String subject = "Release " + snapshot.release() + " of " + scope;
        try {
            T value = Binder.bind(snapshot.spelled(), type, subject);
            validator.accept(value);
            if (isChange) {
                listener.accept(value);
            }
            return value;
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
