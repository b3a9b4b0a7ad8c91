package concord;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** The settings that a server has sent last, even if they were rejected. One thread completes the answers. */
final class PatchBase {
    private volatile String version;
    private JsonNode settings;

    /** Null if no patch can be applied. */
    String version() {
        return version;
    }

    /** Gives settings to an answer that has a patch. After an exception, the next poll asks for no patch. */
    void complete(JsonNode answer) {
        if (answer.has("patch")) {
            version = null;
            JsonNode patched = settings;
            for (JsonNode change : answer.get("patch")) {
                patched = replaced(patched, Json.texts(change.required("path")), change.required("value"));
            }
            ((ObjectNode) answer).set("settings", patched);
        }
        if (answer.has("settings")) {
            settings = answer.get("settings");
            version = answer.required("version").asText();
        }
    }

    /** It changes nothing, because earlier snapshots share the settings. */
    private static JsonNode replaced(JsonNode old, List<String> path, JsonNode value) {
        if (path.isEmpty()) {
            return value;
        }
        JsonNode inner = replaced(old.required(path.get(0)), path.subList(1, path.size()), value);
        ObjectNode copy = Json.object().setAll((ObjectNode) old);
        return copy.set(path.get(0), inner);
    }
}
