package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A value on its way to a field.
 *
 * @param name what no field has matched of its name yet, such as {@code size} of {@code pool.size}
 * @param key its whole key in the server's spelling
 */
record Setting(String name, String key, JsonNode value) {
    /** Separates the parts of pool.size, pool:size and hosts[0]. */
    static final Pattern SEPARATOR = Pattern.compile("[.:]|(?<=[^.:])(?=\\[\\d+])");

    /** Whether this is the value of the present field, rather than of something in it. */
    boolean hasArrived() {
        return name.isEmpty();
    }

    Setting arrived() {
        return new Setting("", key, value);
    }

    /** What this gives to the present field: the members or elements of its value, or itself if it goes further. */
    List<Setting> children() {
        if (!hasArrived()) {
            return List.of(this);
        }
        var children = new ArrayList<Setting>();
        for (var field : Json.fields(value)) {
            children.add(new Setting(field.getKey(), Keys.join(key, field.getKey()), field.getValue()));
        }
        for (int i = 0; value.isArray() && i < value.size(); i++) {
            children.add(new Setting(String.valueOf(i), key + ":" + i, value.get(i)));
        }
        return children;
    }

    /** The first part of the name. */
    String head() {
        return SEPARATOR.split(name, 2)[0];
    }

    /** This setting without the first part of its name. */
    Setting tail() {
        String[] parts = SEPARATOR.split(name, 2);
        return new Setting(parts.length == 1 ? "" : parts[1], key, value);
    }

    /** This setting inside a field, if it belongs there. */
    Optional<Setting> inside(String field) {
        return Keys.match(head(), field) ? Optional.of(tail()) : Optional.empty();
    }
}
