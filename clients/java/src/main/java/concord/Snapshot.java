package concord;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/**
 * The settings of a release. An answer and the last known good file have the same fields for them.
 *
 * @param settings null in an answer that says that they have not changed
 * @param secrets the keys of the secrets, or null if the server has not named them
 */
record Snapshot(
        String version,
        long release,
        long revision,
        boolean staged,
        JsonNode settings,
        JsonNode spellings,
        List<String> secrets) {

    static Snapshot of(JsonNode answer) {
        return new Snapshot(
                answer.path("version").asText(),
                answer.path("release").asLong(),
                answer.path("revision").asLong(),
                answer.path("staged").asBoolean(),
                answer.get("settings"),
                answer.has("spellings") ? answer.get("spellings") : Json.object(),
                answer.path("secrets").isArray() ? Json.texts(answer.get("secrets")) : null);
    }

    static boolean isWhole(JsonNode stored) {
        return stored.path("version").isTextual() && stored.path("settings").isObject()
                && stored.path("release").canConvertToLong() && stored.path("revision").canConvertToLong();
    }

    ObjectNode toJson() {
        ObjectNode json = Json.object().put("version", version).put("release", release).put("revision", revision);
        json.set("settings", settings);
        if (!spellings.isEmpty()) {
            json.set("spellings", spellings);
        }
        return secrets == null ? json : json.set("secrets", Json.array(secrets));
    }

    /** The same settings in a later answer. */
    Snapshot movedTo(Snapshot later) {
        List<String> named = later.settings == null ? secrets : later.secrets;
        return new Snapshot(version, later.release, later.revision, later.staged, settings, spellings, named);
    }

    boolean mayHaveSecrets() {
        return secrets == null || !secrets.isEmpty();
    }

    /** The settings to bind. */
    JsonNode spelled() {
        return Spellings.apply(settings, spellings);
    }

    /** Leaves out the settings, because they include secrets. */
    @Override
    public String toString() {
        return "release " + release;
    }
}
