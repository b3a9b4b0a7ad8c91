package concord;

import com.fasterxml.jackson.databind.JsonNode;

/** The settings of a release. An answer and the last known good file have the same fields for them. */
record Snapshot(String version, long release, long revision, JsonNode settings) {
    static Snapshot of(JsonNode answer, JsonNode settings) {
        return new Snapshot(
                answer.path("version").asText(),
                answer.path("release").asLong(),
                answer.path("revision").asLong(),
                settings);
    }

    /** Leaves out the settings, because they include secrets. */
    @Override
    public String toString() {
        return "release " + release;
    }
}
