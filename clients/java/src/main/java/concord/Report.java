package concord;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;

/**
 * What a subscriber tells the server in each poll.
 *
 * @param applied the settings in use, or null
 * @param rejection why the newest settings are not in use, or null
 * @param changed the keys whose values differ from those at the start
 * @param usage null if it is not known
 */
record Report(Snapshot applied, Rejection rejection, List<String> changed, KeyUsage usage) {
    private static final int MAX_KEY_CHARACTERS = 65_536; // The server reads no more of a list.

    record Rejection(Snapshot snapshot, String reason) { }

    ObjectNode toJson() {
        ObjectNode report = Json.object();
        if (applied != null) {
            report.set("applied", name(applied));
        }
        if (rejection != null) {
            report.set("rejected", name(rejection.snapshot()).put("reason", rejection.reason()));
        }
        if (!changed.isEmpty()) {
            report.set("changed", cut(changed));
        }
        if (usage != null) {
            ArrayNode live = cut(usage.live());
            ArrayNode atStart = cut(usage.atStart());
            ObjectNode lists = report.putObject("usage");
            lists.set("live", live);
            lists.set("atStart", atStart);
            lists.set("missing", cut(usage.missing()));
            lists.put("partial", live.size() < usage.live().size() || atStart.size() < usage.atStart().size());
        }
        return report;
    }

    private static ObjectNode name(Snapshot snapshot) {
        return Json.object().put("version", snapshot.version()).put("release", snapshot.release());
    }

    private static ArrayNode cut(Collection<String> keys) {
        ArrayNode first = Json.array();
        int characters = 0;
        for (String key : new TreeSet<>(keys)) {
            characters += key.length() + 1;
            if (characters <= MAX_KEY_CHARACTERS) {
                first.add(key);
            }
        }
        return first;
    }
}
