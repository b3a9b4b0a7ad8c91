package concord;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import java.io.IOException;
import java.util.Collection;
import java.util.Properties;
import java.util.stream.Collectors;

/** Makes an object of settings. No exception of Jackson leaves this class, because their messages quote values. */
final class Binder<T> implements Decoder<T> {
    private final Class<T> type;
    private final Shape shape;

    /** Throws IllegalArgumentException if the type cannot be bound. */
    Binder(Class<T> type) {
        this.type = type;
        shape = Shapes.of(type);
    }

    @Override
    public Decoded<T> decode(JsonNode settings, String subject) {
        if (type == Properties.class) {
            return new Decoded<>(type.cast(Keys.properties(settings)), null);
        }
        var arrangement = new Arrangement(subject);
        try {
            T value = Mapper.read(arrangement.arrange(settings, shape), type);
            return new Decoded<>(value, shape instanceof Shape.Group ? arrangement.usage() : null);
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
