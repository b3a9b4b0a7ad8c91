package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeSet;

/** The spellings of keys, and flat forms of nested settings. The server writes a key as {@code db:hosts:0}. */
final class Keys {
    private Keys() {
    }

    /** Whether two names are equal without their letter case, hyphens and underscores. */
    static boolean match(String one, String other) {
        return one.replace("-", "").replace("_", "").equalsIgnoreCase(other.replace("-", "").replace("_", ""));
    }

    static String join(String parent, String name) {
        return parent.isEmpty() ? name : parent + ":" + name;
    }

    /** The keys whose values differ. */
    static List<String> changed(JsonNode before, JsonNode after) {
        Map<String, JsonNode> old = leaves("", before);
        Map<String, JsonNode> current = leaves("", after);
        var keys = new TreeSet<>(old.keySet());
        keys.addAll(current.keySet());
        return keys.stream().filter(key -> !Objects.equals(old.get(key), current.get(key))).toList();
    }

    /** The plain values and the empty containers at or below a key. */
    static Map<String, JsonNode> leaves(String key, JsonNode node) {
        var leaves = new HashMap<String, JsonNode>();
        visit(node, key, "", (leaf, property, value) -> leaves.put(leaf, value));
        return leaves;
    }

    /** Spring's spelling: {@code db.hosts[0]}. As in Spring, null and an empty list are the empty string. */
    static Properties properties(JsonNode settings) {
        var properties = new Properties();
        visit(settings, "", "", (key, name, value) -> properties.put(name, value.isNull() ? "" : value.asText()));
        return properties;
    }

    /** The server's key for each name in {@link #properties}. */
    static Map<String, String> byProperty(JsonNode settings) {
        var keys = new HashMap<String, String>();
        visit(settings, "", "", (key, name, value) -> keys.put(name, key));
        return Map.copyOf(keys);
    }

    private static void visit(JsonNode node, String key, String property, Visitor visitor) {
        if (node.isEmpty() && !key.isEmpty()) {
            visitor.leaf(key, property, node);
        }
        for (int i = 0; node.isArray() && i < node.size(); i++) {
            visit(node.get(i), key + ":" + i, property + "[" + i + "]", visitor);
        }
        for (var field : Json.fields(node)) {
            String name = field.getKey();
            String suffix = name.startsWith("[") ? name : (key.isEmpty() ? "" : ".") + name.replace(':', '.');
            visit(field.getValue(), join(key, name), property + suffix, visitor);
        }
    }

    private interface Visitor {
        void leaf(String key, String property, JsonNode value);
    }
}
