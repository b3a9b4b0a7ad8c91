package concord;

import com.fasterxml.jackson.databind.JavaType;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** The settings that a type expects. Parts are suppliers, because a type may contain itself. */
interface Shape {
    /** One value, such as a number or a duration. */
    record Scalar() implements Shape { }

    /** Anything, as it is written: Object, or a type with its own deserializer. */
    record Opaque() implements Shape { }

    /** A collection or an array. */
    record Sequence(Supplier<Shape> element) implements Shape { }

    /** A map. */
    record Dictionary(Supplier<Shape> value) implements Shape { }

    /** A type with {@code @JsonTypeInfo}, whose key names one of its subtypes. */
    record Choice(String key, Map<String, Supplier<Shape>> subtypes) implements Shape { }

    /**
     * A class or a record.
     *
     * @param takesAnyKey whether it has a {@code @JsonAnySetter}
     * @param defaults makes an object with the default values, or gives null if that needs arguments
     */
    record Group(List<Member> members, boolean takesAnyKey, Supplier<Object> defaults) implements Shape { }

    /**
     * A field, a setter or a parameter of a constructor.
     *
     * @param names its name for Jackson, and then its aliases
     * @param getter gives its value in an object, or null if it cannot be read
     */
    record Member(List<String> names, JavaType type, Supplier<Shape> shape, UnaryOperator<Object> getter) {
        String name() {
            return names.get(0);
        }
    }
}
