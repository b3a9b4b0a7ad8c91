package concord;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.ObjectCodec;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.databind.node.TreeTraversingParser;
import java.math.BigDecimal;

/** Values such as {@code True} and {@code 1234e56}. A String gets this text, and an Object the boolean or number. */
final class Spellings {
    private Spellings() {
    }

    /** Copies the settings, with the texts that the server has listed by key. */
    static JsonNode apply(JsonNode settings, JsonNode spellings) {
        return spellings.isEmpty() ? settings : group(settings, "", spellings);
    }

    /** Jackson's own parser gives booleans and numbers their canonical text. */
    static JsonParser parser(JsonNode settings, ObjectCodec codec) {
        return new TreeTraversingParser(settings, codec) {
            @Override
            public String getText() {
                JsonToken token = currentToken();
                boolean isSpelled = token != null && (token.isBoolean() || token.isNumeric());
                return isSpelled ? currentNode().asText() : super.getText();
            }
        };
    }

    /** A number of JSON that keeps its text. */
    static JsonNode number(String text) {
        try {
            return new SpelledNumber(text);
        } catch (NumberFormatException e) { // The exponent is too large, as in the commit 12e345678901.
            return new TextNode(text);
        }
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
        return node.isBoolean() && spellings.has(key) ? new SpelledBoolean(spellings.get(key).asText()) : node;
    }

    private static final class SpelledBoolean extends TextNode {
        private static final long serialVersionUID = 1;

        SpelledBoolean(String text) {
            super(text);
        }

        @Override
        public JsonToken asToken() {
            return Boolean.parseBoolean(asText().strip()) ? JsonToken.VALUE_TRUE : JsonToken.VALUE_FALSE;
        }
    }

    private static final class SpelledNumber extends DecimalNode {
        private static final long serialVersionUID = 1;

        private final String text;

        SpelledNumber(String text) {
            super(new BigDecimal(text));
            this.text = text;
        }

        @Override
        public String asText() {
            return text;
        }
    }
}
