package concord;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.ObjectCodec;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.databind.node.TreeTraversingParser;

/** Values such as {@code True} in a format without types. A String gets this text, and an Object gets a Boolean. */
final class Spellings {
    private Spellings() {
    }

    /** Copies the settings, with the texts that the server has listed by key. */
    static JsonNode apply(JsonNode settings, JsonNode spellings) {
        return spellings.isEmpty() ? settings : group(settings, "", spellings);
    }

    /** Jackson's own parser gives each boolean the text of its token. */
    static JsonParser parser(JsonNode settings, ObjectCodec codec) {
        return new TreeTraversingParser(settings, codec) {
            @Override
            public String getText() {
                return currentToken() != null && currentToken().isBoolean() ? currentNode().asText() : super.getText();
            }
        };
    }

    private static JsonNode group(JsonNode node, String prefix, JsonNode spellings) {
        var copy = Json.object();
        node.fields().forEachRemaining(
                field -> copy.set(field.getKey(), spell(field.getValue(), prefix + field.getKey(), spellings)));
        return copy;
    }

    private static JsonNode spell(JsonNode node, String key, JsonNode spellings) {
        if (node.isObject()) {
            return group(node, key + ":", spellings);
        }
        if (node.isArray()) {
            var copy = JsonNodeFactory.instance.arrayNode();
            node.forEach(element -> copy.add(spell(element, key + ":" + copy.size(), spellings)));
            return copy;
        }
        return node.isBoolean() && spellings.has(key) ? new Spelled(spellings.get(key).asText()) : node;
    }

    private static final class Spelled extends TextNode {
        private static final long serialVersionUID = 1;

        Spelled(String text) {
            super(text);
        }

        @Override
        public JsonToken asToken() {
            return Boolean.parseBoolean(asText().strip()) ? JsonToken.VALUE_TRUE : JsonToken.VALUE_FALSE;
        }
    }
}
