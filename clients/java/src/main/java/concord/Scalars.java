package concord;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import java.io.IOException;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Reads numbers, booleans and durations, also from strings. Jackson's own readers guess: they take 2.5 for 2, "" for
 * 0, 7 for true, and 200 for the byte -56.
 */
final class Scalars {
    private static final Pattern CLOCK = Pattern.compile("(?:(\\d+)\\.)?(\\d+):([0-5]\\d):([0-5]\\d(?:\\.\\d+)?)");
    private static final Pattern AMOUNT = Pattern.compile("\\G(\\d+(?:\\.\\d+)?)(ns|us|ms|s|m|h|d)");
    private static final Map<String, Duration> UNITS = Map.of(
            "ns", Duration.ofNanos(1), "us", Duration.ofNanos(1000), "ms", Duration.ofMillis(1),
            "s", Duration.ofSeconds(1), "m", Duration.ofMinutes(1), "h", Duration.ofHours(1), "d", Duration.ofDays(1));

    private Scalars() {
    }

    /** What a value must be. Unlike Jackson's messages, this one does not quote the value. */
    static final class Mismatch extends JsonMappingException {
        private static final long serialVersionUID = 1;

        Mismatch(String message) {
            super(null, message);
        }
    }

    static SimpleModule module() {
        var module = new SimpleModule();
        add(module, boolean.class, Boolean.class, "true or false", Scalars::bool);
        add(module, byte.class, Byte.class, "an 8-bit integer", text -> new BigDecimal(text).byteValueExact());
        add(module, short.class, Short.class, "a 16-bit integer", text -> new BigDecimal(text).shortValueExact());
        add(module, int.class, Integer.class, "a 32-bit integer", text -> new BigDecimal(text).intValueExact());
        add(module, long.class, Long.class, "a 64-bit integer", text -> new BigDecimal(text).longValueExact());
        add(module, float.class, Float.class, "a number", text -> finite(new BigDecimal(text).floatValue()));
        add(module, double.class, Double.class, "a number", text -> finite(new BigDecimal(text).doubleValue()));
        module.addDeserializer(BigDecimal.class, new Reader<>("a number", false, BigDecimal::new));
        module.addDeserializer(Duration.class, new Reader<>("a duration, such as 30s", false, Scalars::duration));
        return module;
    }

    private static <T> void add(
            SimpleModule module, Class<T> primitive, Class<T> boxed, String expected, Function<String, T> parse) {
        module.addDeserializer(primitive, new Reader<>(expected, true, parse));
        module.addDeserializer(boxed, new Reader<>(expected, false, parse));
        addArray(module, primitive.arrayType());
    }

    private static <A> void addArray(SimpleModule module, Class<A> type) {
        module.addDeserializer(type, new ArrayReader<>(type));
    }

    private static boolean bool(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException();
        };
    }

    private static <T extends Number> T finite(T number) {
        if (Double.isInfinite(number.doubleValue())) {
            throw new ArithmeticException();
        }
        return number;
    }

    /** Takes 1m30s, ISO 8601's PT1M30S and .NET's 00:01:30. A number without a unit would be a guess. */
    private static Duration duration(String text) {
        if (text.startsWith("-")) {
            return unsigned(text.substring(1)).negated();
        }
        return unsigned(text);
    }

    private static Duration unsigned(String text) {
        var clock = CLOCK.matcher(text);
        if (clock.matches()) {
            return Duration.parse(clock.replaceFirst("P0$1DT$2H$3M$4S"));
        }
        var total = Duration.ZERO;
        int end = 0;
        for (var amount = AMOUNT.matcher(text); amount.find(); end = amount.end()) {
            var unit = BigDecimal.valueOf(UNITS.get(amount.group(2)).toNanos());
            total = total.plusNanos(new BigDecimal(amount.group(1)).multiply(unit).longValueExact());
        }
        return "0".equals(text) || end > 0 && end == text.length() ? total : Duration.parse(text);
    }

    /** Jackson's readers of primitive arrays do not ask the reader of the element. */
    private static final class ArrayReader<A> extends JsonDeserializer<A> {
        private final Class<A> type;

        ArrayReader(Class<A> type) {
            this.type = type;
        }

        @Override
        public A deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            if (type == byte[].class && parser.hasToken(JsonToken.VALUE_STRING)) {
                return type.cast(parser.getBinaryValue()); // Base64
            }
            if (!parser.isExpectedStartArrayToken()) {
                throw new Mismatch("must be a list");
            }
            var elements = new ArrayList<Object>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                try {
                    elements.add(context.readValue(parser, type.componentType()));
                } catch (Mismatch e) {
                    throw JsonMappingException.wrapWithPath(e, type, elements.size());
                }
            }
            Object array = Array.newInstance(type.componentType(), elements.size());
            for (int i = 0; i < elements.size(); i++) {
                Array.set(array, i, elements.get(i));
            }
            return type.cast(array);
        }
    }

    private static final class Reader<T> extends JsonDeserializer<T> {
        private final String expected;
        private final boolean required;
        private final Function<String, T> parse;

        Reader(String expected, boolean required, Function<String, T> parse) {
            this.expected = expected;
            this.required = required;
            this.parse = parse;
        }

        @Override
        public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            try {
                return parse.apply(parser.getText().strip());
            } catch (IllegalArgumentException | ArithmeticException | DateTimeParseException e) {
                throw new Mismatch("must be " + expected);
            }
        }

        /** Jackson also asks this for a missing component of a record. */
        @Override
        public T getNullValue(DeserializationContext context) throws JsonMappingException {
            if (required) {
                throw new Mismatch("has no value, and must be " + expected);
            }
            return null;
        }
    }
}
