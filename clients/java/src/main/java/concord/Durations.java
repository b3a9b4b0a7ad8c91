package concord;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads 1m30s, 20 seconds, ISO 8601's PT1M30S and .NET's 00:01:30. A number without a unit would be a guess. */
final class Durations {
    private static final String NUMBER = "(\\d+\\.?\\d*|\\.\\d+)";
    private static final Pattern AMOUNT = Pattern.compile("\\G" + NUMBER + "(ns|us|ms|s|m|h|d)");
    private static final Pattern WORDS =
            Pattern.compile(NUMBER + " (?:(nano|micro|milli)second|(second|minute|hour|day))s?");
    private static final Pattern CLOCK = Pattern.compile("(?:(\\d+)\\.)?(\\d+):([0-5]\\d):([0-5]\\d(?:\\.\\d+)?)");
    private static final Map<String, ChronoUnit> UNITS = Map.of(
            "ns", ChronoUnit.NANOS, "us", ChronoUnit.MICROS, "ms", ChronoUnit.MILLIS,
            "s", ChronoUnit.SECONDS, "m", ChronoUnit.MINUTES, "h", ChronoUnit.HOURS, "d", ChronoUnit.DAYS);

    private Durations() {
    }

    /** Throws DateTimeException for another text, and ArithmeticException for an overflow. */
    static Duration parse(String text) {
        return text.startsWith("-") ? unsigned(text.substring(1)).negated() : unsigned(text);
    }

    private static Duration unsigned(String text) {
        Matcher clock = CLOCK.matcher(text);
        if (clock.matches()) {
            return Duration.parse(clock.replaceFirst("P0$1DT$2H$3M$4S"));
        }
        Matcher words = WORDS.matcher(text);
        if (words.matches()) {
            String unit = words.group(2) == null ? words.group(3) : words.group(2);
            return amount(words.group(1), ChronoUnit.valueOf(unit.toUpperCase(Locale.ROOT) + "S"));
        }
        Duration total = Duration.ZERO;
        int end = 0;
        for (Matcher amount = AMOUNT.matcher(text); amount.find(); end = amount.end()) {
            total = total.plus(amount(amount.group(1), UNITS.get(amount.group(2))));
        }
        return "0".equals(text) || end > 0 && end == text.length() ? total : Duration.parse(text);
    }

    private static Duration amount(String number, ChronoUnit unit) {
        BigDecimal nanos = new BigDecimal(number).multiply(BigDecimal.valueOf(unit.getDuration().toNanos()));
        return Duration.ofNanos(nanos.toBigInteger().longValueExact());
    }
}
