package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeSet;

/** Flat forms of nested settings. */
final class Keys {
    private static final int MAX_CHANGED_CHARACTERS = 65_536; // The server reads no more.

    private Keys() {
    }

    /** The keys whose values differ, in the server's spelling: {@code db:hosts:0}. */
    static List<String> changed(JsonNode before, JsonNode after) {
        var old = new HashMap<String, JsonNode>();
        var current = new HashMap<String, JsonNode>();
        flatten(before, "", old);
        flatten(after, "", current);
        var keys = new TreeSet<>(old.keySet());
        keys.addAll(current.keySet());
        var changed = new ArrayList<String>();
        int characters = 0;
        for (String key : keys) {
            if (!Objects.equals(old.get(key), current.get(key))) {
                characters += key.length() + 1;
                if (characters <= MAX_CHANGED_CHARACTERS) {
                    changed.add(key);
                }
            }
        }
        return changed;
    }

    /** Spring's spelling: {@code db.hosts[0]}. As in Spring, null and an empty list are the empty string. */
    static Properties properties(JsonNode settings) {
        var properties = new Properties();
        settings.fields().forEachRemaining(one -> put(one.getValue(), one.getKey().replace(':', '.'), properties));
        return properties;
    }

    private static void put(JsonNode node, String key, Properties properties) {
        if (node.isEmpty()) {
            properties.setProperty(key, node.isNull() ? "" : node.asText());
        } else if (node.isArray()) {
            for (int i = 0; i < node.size(); i++) {
                put(node.get(i), key + "[" + i + "]", properties);
            }
        } else {
            node.fields().forEachRemaining(field -> {
                String name = field.getKey();
                put(field.getValue(), key + (name.startsWith("[") ? name : "." + name.replace(':', '.')), properties);
            });
        }
    }

    private static void flatten(JsonNode node, String prefix, Map<String, JsonNode> values) {
        if (node.isArray()) {
            for (int i = 0; i < node.size(); i++) {
                flatten(node.get(i), prefix + i + ":", values);
            }
        } else if (node.isObject()) {
            node.fields().forEachRemaining(field -> flatten(field.getValue(), prefix + field.getKey() + ":", values));
        } else {
            values.put(prefix.substring(0, prefix.length() - 1), node);
        }
    }
}
