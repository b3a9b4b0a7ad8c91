package concord;

import java.util.Map;

/** Which feature flags to read. */
public final class FlagsOptions {
    private final SettingsOptions<Map<String, Flag>> settings;

    FlagsOptions(String scope) {
        // Code often ships before its first flag.
        settings = new SettingsOptions<Map<String, Flag>>(scope).names("flags").orElse(Map.of());
    }

    /**
     * Adds a label. Labels select overlays and rollout steps.
     *
     * @param name such as {@code zone}
     * @param value such as {@code eu-1}
     * @return these options
     */
    public FlagsOptions label(String name, String value) {
        settings.label(name, value);
        return this;
    }

    SettingsOptions<Map<String, Flag>> settings() {
        return settings;
    }
}
