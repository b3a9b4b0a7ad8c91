package concord;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** JSON as trees, in which numbers keep their spelling. */
final class Json {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private Json() {
    }

    static ObjectNode object() {
        return MAPPER.createObjectNode();
    }

    static ArrayNode array() {
        return MAPPER.createArrayNode();
    }

    static ArrayNode array(Collection<String> texts) {
        ArrayNode array = array();
        texts.forEach(array::add);
        return array;
    }

    static List<String> texts(JsonNode array) {
        var texts = new ArrayList<String>();
        array.forEach(element -> texts.add(element.asText()));
        return List.copyOf(texts);
    }

    /** The members of an object, and none for anything else. */
    static Iterable<Map.Entry<String, JsonNode>> fields(JsonNode node) {
        return node::fields;
    }

    /** Converts maps, collections, numbers, booleans and trees. Anything else, such as a Duration, becomes its text. */
    static JsonNode of(Object value) {
        if (value instanceof Map<?, ?> map) {
            ObjectNode object = object();
            map.forEach((key, member) -> object.set(key.toString(), of(member)));
            return object;
        }
        if (value instanceof Collection<?> elements) {
            return array().addAll(elements.stream().map(Json::of).toList());
        }
        if (value == null) {
            return MAPPER.nullNode();
        }
        boolean isJson = value instanceof Number || value instanceof Boolean || value instanceof JsonNode;
        return MAPPER.valueToTree(isJson ? value : value.toString());
    }

    /** Returns the missing node for anything but JSON. Jackson's error would quote the text, which has secrets. */
    static JsonNode parse(byte[] text) {
        try (JsonParser parser = MAPPER.createParser(text)) {
            if (parser.nextToken() == null) {
                return MissingNode.getInstance();
            }
            JsonNode tree = read(parser);
            return parser.nextToken() == null ? tree : MissingNode.getInstance();
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    static byte[] write(JsonNode tree) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (JsonParser parser = Spellings.parser(tree, MAPPER); JsonGenerator out = MAPPER.createGenerator(bytes)) {
            while (parser.nextToken() != null) {
                if (parser.currentToken().isNumeric()) {
                    out.writeNumber(parser.getText());
                } else {
                    out.copyCurrentEvent(parser);
                }
            }
        }
        return bytes.toByteArray();
    }

    private static JsonNode read(JsonParser parser) throws IOException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> {
                ObjectNode object = object();
                for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
                    parser.nextToken();
                    object.set(name, read(parser));
                }
                yield object;
            }
            case START_ARRAY -> {
                ArrayNode array = array();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    array.add(read(parser));
                }
                yield array;
            }
            case VALUE_NUMBER_FLOAT -> Spellings.number(parser.getText());
            default -> MAPPER.readTree(parser);
        };
    }
}
