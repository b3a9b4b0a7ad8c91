package concord;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.introspect.VisibilityChecker;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Jackson, set up for settings. It uses the modules on the class path, such as those for Kotlin or Guava. */
final class Mapper {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES, MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .disable(MapperFeature.USE_GETTERS_AS_SETTERS)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .withCoercionConfigDefaults(all -> all.setCoercion(CoercionInputShape.EmptyString, CoercionAction.Fail))
            .annotationIntrospector(new Members())
            .addHandler(new Fallbacks())
            .findAndAddModules()
            .addModule(Scalars.module().addDeserializer(Optional.class, new OptionalReader(null))) // The last one wins.
            .build();

    private Mapper() {
    }

    static <T> T read(JsonNode settings, Class<T> type) throws IOException {
        return MAPPER.readValue(Spellings.parser(settings, MAPPER), type);
    }

    /** A context in which to look up how Jackson reads a type. It is not thread-safe. */
    static DeserializationContext context() {
        var blueprint = (DefaultDeserializationContext) MAPPER.getDeserializationContext();
        return blueprint.createDummyInstance(MAPPER.getDeserializationConfig());
    }

    /** Decides which fields and methods of a class get settings. */
    private static final class Members extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        /** Jackson would skip fields that are not public, and leave zeros. Those of records and the JDK are closed. */
        @Override
        public VisibilityChecker<?> findAutoDetectVisibility(AnnotatedClass type, VisibilityChecker<?> usual) {
            boolean isClosed = type.getRawType().isRecord() || type.getRawType().getClassLoader() == null;
            return super.findAutoDetectVisibility(type, isClosed ? usual : usual.withFieldVisibility(Visibility.ANY));
        }

        /** Jackson would not see that setXOffset belongs to xOffset, or setOpen to isOpen, and bypass the setter. */
        @Override
        public String findImplicitPropertyName(AnnotatedMember member) {
            if (member instanceof AnnotatedMethod && member.getName().matches("[gs]et\\p{Lu}.*")) {
                String name = member.getName().substring("set".length());
                return field(member.getDeclaringClass(), name)
                        .or(() -> field(member.getDeclaringClass(), "is" + name))
                        .orElse(null);
            }
            return super.findImplicitPropertyName(member);
        }

        private static Optional<String> field(Class<?> type, String name) {
            if (type == null || type.isRecord()) {
                return Optional.empty();
            }
            return Arrays.stream(type.getDeclaredFields())
                    .filter(field -> !Modifier.isStatic(field.getModifiers()))
                    .map(Field::getName)
                    .filter(field -> Keys.match(field, name))
                    .findFirst()
                    .or(() -> field(type.getSuperclass(), name));
        }
    }

    /** Takes what Jackson's readers refuse: other spellings of enum constants, and defaults that are objects. */
    private static final class Fallbacks extends DeserializationProblemHandler {
        @Override
        public Object handleWeirdStringValue(DeserializationContext context, Class<?> type, String text, String why) {
            return constant(type, text);
        }

        @Override
        public Object handleWeirdKey(DeserializationContext context, Class<?> type, String text, String why) {
            return constant(type, text);
        }

        @Override
        public Object handleUnexpectedToken(
                DeserializationContext context, JavaType type, JsonToken token, JsonParser parser, String why)
                throws IOException {
            return token == JsonToken.VALUE_EMBEDDED_OBJECT ? parser.getEmbeddedObject() : NOT_HANDLED;
        }

        private static Object constant(Class<?> type, String text) {
            if (!type.isEnum()) {
                return NOT_HANDLED;
            }
            List<?> found = Arrays.stream(type.getEnumConstants())
                    .filter(constant -> Keys.match(((Enum<?>) constant).name(), text.strip()))
                    .toList();
            return found.size() == 1 ? found.get(0) : NOT_HANDLED;
        }
    }

    private static final class OptionalReader extends JsonDeserializer<Optional<?>> implements ContextualDeserializer {
        private final JavaType content;

        OptionalReader(JavaType content) {
            this.content = content;
        }

        @Override
        public JsonDeserializer<?> createContextual(DeserializationContext context, BeanProperty property) {
            return new OptionalReader(context.getContextualType().containedTypeOrUnknown(0));
        }

        @Override
        public Optional<?> deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            return parser.hasToken(JsonToken.VALUE_EMBEDDED_OBJECT)
                    ? (Optional<?>) parser.getEmbeddedObject()
                    : Optional.ofNullable(context.readValue(parser, content));
        }

        @Override
        public Optional<?> getNullValue(DeserializationContext context) {
            return Optional.empty();
        }
    }
}
