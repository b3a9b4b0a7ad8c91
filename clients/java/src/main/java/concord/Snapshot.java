package concord;

import com.fasterxml.jackson.databind.JsonNode;

/** The settings of a release. An answer and the last known good file have the same fields for them. */
record Snapshot(String version, long release, long revision, JsonNode settings, JsonNode spellings) {
    static Snapshot of(JsonNode answer) {
        return new Snapshot(
                answer.path("version").asText(),
                answer.path("release").asLong(),
                answer.path("revision").asLong(),
                answer.get("settings"),
                answer.has("spellings") ? answer.get("spellings") : Json.object());
    }

    /** The same settings in a later release. */
    Snapshot movedTo(Snapshot later) {
        return new Snapshot(version, later.release, later.revision, settings, spellings);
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
