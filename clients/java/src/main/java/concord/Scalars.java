package concord;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.LogicalType;
import java.io.IOException;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Reads numbers, booleans and times, also from strings. Jackson's own readers guess: they take 2.5 for 2, "" for 0, 7
 * for true, 200 for the byte -56, and with its module for java.time, 30 for 30 seconds.
 */
final class Scalars {
    private static final String INT = "a 32-bit integer";
    private static final String LONG = "a 64-bit integer";
    private static final String NUMBER = "a number";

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
        add(module, int.class, Integer.class, INT, Scalars::toInt);
        add(module, long.class, Long.class, LONG, Scalars::toLong);
        add(module, float.class, Float.class, NUMBER, text -> finite(new BigDecimal(text).floatValue()));
        add(module, double.class, Double.class, NUMBER, Scalars::toDouble);
        add(module, BigDecimal.class, NUMBER, BigDecimal::new);
        addOptional(module, OptionalInt.class, OptionalInt.empty(), INT, text -> OptionalInt.of(toInt(text)));
        addOptional(module, OptionalLong.class, OptionalLong.empty(), LONG, text -> OptionalLong.of(toLong(text)));
        addOptional(module, OptionalDouble.class, OptionalDouble.empty(), NUMBER,
                text -> OptionalDouble.of(toDouble(text)));
        addTimes(module);
        return module;
    }

    private static void addTimes(SimpleModule module) {
        add(module, Duration.class, "a duration, such as 30s", Durations::parse);
        add(module, Period.class, "a period, such as P1M", Period::parse);
        add(module, Instant.class, "a time, such as 2027-03-31T08:00:00Z", Instant::parse);
        add(module, OffsetDateTime.class, "a time, such as 2027-03-31T08:00+01:00", OffsetDateTime::parse);
        add(module, ZonedDateTime.class, "a time, such as 2027-03-31T08:00+01:00", ZonedDateTime::parse);
        add(module, LocalDateTime.class, "a time, such as 2027-03-31T08:00", LocalDateTime::parse);
        add(module, LocalDate.class, "a date, such as 2027-03-31", LocalDate::parse);
        add(module, LocalTime.class, "a time of day, such as 08:00", LocalTime::parse);
        add(module, OffsetTime.class, "a time of day, such as 08:00+01:00", OffsetTime::parse);
        add(module, Year.class, "a year, such as 2027", Year::parse);
        add(module, YearMonth.class, "a month, such as 2027-03", YearMonth::parse);
        add(module, MonthDay.class, "a day, such as --03-31", MonthDay::parse);
        add(module, ZoneId.class, "a time zone, such as Europe/Lisbon", ZoneId::of);
        add(module, ZoneOffset.class, "an offset, such as +01:00", ZoneOffset::of);
    }

    private static <T> void add(
            SimpleModule module, Class<T> primitive, Class<T> boxed, String expected, Function<String, T> parse) {
        module.addDeserializer(primitive, new Reader<>(primitive, null, expected, parse));
        add(module, boxed, expected, parse);
        addArray(module, primitive.arrayType());
    }

    private static <T> void add(SimpleModule module, Class<T> type, String expected, Function<String, T> parse) {
        addOptional(module, type, null, expected, parse);
    }

    private static <T> void addOptional(
            SimpleModule module, Class<T> type, T empty, String expected, Function<String, T> parse) {
        module.addDeserializer(type, new Reader<>(type, empty, expected, parse));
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

    private static int toInt(String text) {
        return new BigDecimal(text).intValueExact();
    }

    private static long toLong(String text) {
        return new BigDecimal(text).longValueExact();
    }

    private static double toDouble(String text) {
        return finite(new BigDecimal(text).doubleValue());
    }

    /** Jackson's readers of primitive arrays do not ask the reader of the element. */
    private static final class ArrayReader<A> extends JsonDeserializer<A> {
        private final Class<A> type;

        ArrayReader(Class<A> type) {
            this.type = type;
        }

        @Override
        public LogicalType logicalType() {
            return LogicalType.Array;
        }

        @Override
        public A deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            if (parser.hasToken(JsonToken.VALUE_EMBEDDED_OBJECT)) {
                return type.cast(parser.getEmbeddedObject());
            }
            if (type == byte[].class && parser.hasToken(JsonToken.VALUE_STRING)) {
                return type.cast(parser.getBinaryValue()); // Base64
            }
            if (!parser.isExpectedStartArrayToken()) {
                throw new Mismatch("must be a list");
            }
            var element = context.findRootValueDeserializer(context.constructType(type.componentType()));
            var elements = new ArrayList<Object>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                try {
                    boolean isNull = parser.hasToken(JsonToken.VALUE_NULL);
                    elements.add(isNull ? element.getNullValue(context) : element.deserialize(parser, context));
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
        private final Class<T> type;
        private final T empty;
        private final String expected;
        private final Function<String, T> parse;

        Reader(Class<T> type, T empty, String expected, Function<String, T> parse) {
            this.type = type;
            this.empty = empty;
            this.expected = expected;
            this.parse = parse;
        }

        @Override
        public LogicalType logicalType() {
            return LogicalType.OtherScalar;
        }

        @Override
        @SuppressWarnings("unchecked") // An embedded object is the default of the field that is being read.
        public T deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            if (parser.hasToken(JsonToken.VALUE_EMBEDDED_OBJECT)) {
                return (T) parser.getEmbeddedObject();
            }
            try {
                return parse.apply(parser.getText().strip());
            } catch (IllegalArgumentException | ArithmeticException | DateTimeException e) {
                throw new Mismatch("must be " + expected);
            }
        }

        /** Jackson also asks this for a missing component of a record. */
        @Override
        public T getNullValue(DeserializationContext context) throws JsonMappingException {
            if (type.isPrimitive()) {
                throw new Mismatch("has no value, and must be " + expected);
            }
            return empty;
        }
    }
}
