package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** A part of a flag's definition. As in .NET, keys ignore case, all values are texts, and a missing part is empty. */
record FlagNode(JsonNode json) {
    FlagNode get(String key) {
        for (var field : Json.fields(json)) {
            if (field.getKey().equalsIgnoreCase(key)) {
                return new FlagNode(field.getValue());
            }
        }
        return new FlagNode(json.path(key));
    }

    boolean isSet() {
        return !json.isNull() && !json.isMissingNode();
    }

    String text() {
        return isSet() ? json.asText() : "";
    }

    List<FlagNode> items() {
        var items = new ArrayList<FlagNode>();
        json.forEach(item -> items.add(new FlagNode(item)));
        return items;
    }

    Set<String> texts() {
        return items().stream().map(FlagNode::text).collect(Collectors.toSet());
    }

    /** The first allowed word is the default. */
    String word(String key, String... allowed) {
        String word = get(key).text().strip().toLowerCase(Locale.ROOT);
        if (!word.isEmpty() && !List.of(allowed).contains(word)) {
            throw new IllegalArgumentException("'" + key + "' must be " + String.join(" or ", allowed) + ".");
        }
        return word.isEmpty() ? allowed[0] : word;
    }

    double number(String key) {
        String text = get(key).text();
        try {
            return text.isEmpty() ? 0 : Double.parseDouble(text);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + key + "' must be a number.", e);
        }
    }

    double percent(String key) {
        double percent = number(key);
        if (percent >= 0 && percent <= 100) {
            return percent;
        }
        throw new IllegalArgumentException("'" + key + "' must be between 0 and 100.");
    }

    /** The value in plain Java. It is unmodifiable, because all evaluations share it. */
    Object value() {
        if (json.isObject()) {
            Map<String, Object> map = new LinkedHashMap<>();
            Json.fields(json).forEach(field -> map.put(field.getKey(), new FlagNode(field.getValue()).value()));
            return Collections.unmodifiableMap(map);
        }
        if (json.isArray()) {
            return items().stream().map(FlagNode::value).toList();
        }
        if (json.isNumber()) {
            return json.numberValue();
        }
        return json.asToken().isBoolean() ? Boolean.valueOf(json.asText()) : json.textValue();
    }
}
