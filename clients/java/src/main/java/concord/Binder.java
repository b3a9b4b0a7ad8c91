package concord;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.introspect.VisibilityChecker;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.util.Collection;
import java.util.Properties;
import java.util.stream.Collectors;

/** Makes an object of settings. No exception of Jackson leaves this class, because their messages quote values. */
final class Binder {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES, MapperFeature.ACCEPT_CASE_INSENSITIVE_ENUMS)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .withCoercionConfigDefaults(all -> all.setCoercion(CoercionInputShape.EmptyString, CoercionAction.Fail))
            .annotationIntrospector(new AllFields())
            .addModule(Scalars.module())
            .build();

    private Binder() {
    }

    /** Jackson would skip fields that are not public, and leave zeros. Those of records and of the JDK are closed. */
    private static final class AllFields extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        @Override
        public VisibilityChecker<?> findAutoDetectVisibility(AnnotatedClass type, VisibilityChecker<?> usual) {
            boolean isClosed = type.getRawType().isRecord() || type.getRawType().getClassLoader() == null;
            return super.findAutoDetectVisibility(type, isClosed ? usual : usual.withFieldVisibility(Visibility.ANY));
        }
    }

    /** The subject names the release in a {@link RejectedException}. */
    static <T> T bind(JsonNode settings, Class<T> type, String subject) {
        if (type == Properties.class) {
            return type.cast(Keys.properties(settings));
        }
        try {
            return MAPPER.readValue(Spellings.parser(settings, MAPPER), type);
        } catch (JsonMappingException e) {
            throw rejection(e, subject);
        } catch (IOException e) {
            throw new RejectedException(subject, "the settings do not fit " + type.getSimpleName(), null);
        }
    }

    private static RejectedException rejection(JsonMappingException error, String subject) {
        String key = error.getPath().stream()
                .map(part -> part.getFieldName() == null ? String.valueOf(part.getIndex()) : part.getFieldName())
                .collect(Collectors.joining(":"));
        String prefix = key.isEmpty() ? "" : key + ": ";
        String fault = "is not valid";
        if (error instanceof Scalars.Mismatch) {
            fault = error.getOriginalMessage();
        } else if (error instanceof MismatchedInputException mismatch) {
            fault = mismatch.getTargetType() == null ? fault : "must be " + describe(mismatch.getTargetType());
        } else if (error instanceof InvalidDefinitionException definition && definition.getType() != null) {
            fault = "cannot be bound to " + definition.getType().getRawClass().getName();
        } else if (error.getCause() != null && !(error.getCause() instanceof IOException)) {
            return new RejectedException(subject, prefix, error.getCause()); // A constructor or setter has refused.
        }
        return new RejectedException(subject, prefix + fault, null);
    }

    private static String describe(Class<?> type) {
        return type.isArray() || Collection.class.isAssignableFrom(type) ? "a list" : "a valid " + type.getSimpleName();
    }
}
