package concord;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.TemporalAccessor;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/** Selects users for a flag or a variant. The factories follow the filters of Microsoft.FeatureManagement. */
interface FlagRule {
    record User(String id, Collection<String> groups) { }

    /** Throws IllegalArgumentException if the definition is not valid. */
    boolean matches(User user);

    /** A fault is thrown only by an evaluation that reaches the rule, so that a broken flag can be switched off. */
    static FlagRule deferred(Supplier<FlagRule> factory) {
        try {
            return factory.get();
        } catch (IllegalArgumentException e) {
            return user -> {
                throw new IllegalArgumentException(e.getMessage());
            };
        }
    }

    static FlagRule conditions(FlagNode conditions, String flag) {
        boolean needsAll = "all".equals(conditions.word("requirement_type", "any", "all"));
        List<FlagNode> filters = conditions.get("client_filters").items();
        List<FlagRule> rules = filters.stream()
                .filter(filter -> !filter.get("name").text().isEmpty())
                .map(filter -> deferred(() -> filter(filter, flag)))
                .toList();
        if (rules.isEmpty()) {
            boolean isUnconditional = filters.isEmpty();
            return user -> isUnconditional;
        }
        return user -> {
            for (FlagRule rule : rules) {
                if (rule.matches(user) != needsAll) {
                    return !needsAll;
                }
            }
            return needsAll;
        };
    }

    static FlagRule users(FlagNode list) {
        Set<String> ids = list.texts();
        return user -> ids.contains(user.id());
    }

    static FlagRule groups(FlagNode list) {
        Set<String> names = list.texts();
        return user -> {
            for (String group : user.groups()) {
                if (names.contains(group)) {
                    return true;
                }
            }
            return false;
        };
    }

    /** Selects the users whose hash with the seed lies between two percentages. */
    static FlagRule percentile(double from, double to, String seed) {
        return user -> {
            byte[] hash = Sha256.of(user.id() + "\n" + seed);
            int number = hash[0] & 0xff | (hash[1] & 0xff) << 8 | (hash[2] & 0xff) << 16 | hash[3] << 24;
            double percent = Integer.toUnsignedLong(number) / (double) 0xffff_ffffL * 100;
            return from <= percent && (percent < to || to == 100);
        };
    }

    private static FlagRule filter(FlagNode filter, String flag) {
        FlagNode parameters = filter.get("parameters");
        String name = filter.get("name").text();
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "alwayson", "on" -> user -> true;
            case "microsoft.targeting", "targeting" -> audience(parameters.get("audience"), flag);
            case "microsoft.percentage", "percentage" -> chance(parameters.number("value"));
            case "microsoft.timewindow", "timewindow" -> window(parameters);
            default -> throw new IllegalArgumentException("this client has no filter '" + name + "'.");
        };
    }

    private static FlagRule audience(FlagNode audience, String flag) {
        FlagRule excludedUsers = users(audience.get("exclusion").get("users"));
        FlagRule excludedGroups = groups(audience.get("exclusion").get("groups"));
        FlagRule named = users(audience.get("users"));
        FlagRule others = percentile(0, audience.percent("DefaultRolloutPercentage"), flag);
        var shares = new HashMap<String, FlagRule>();
        for (FlagNode group : audience.get("groups").items()) {
            String name = group.get("name").text();
            shares.putIfAbsent(name, percentile(0, group.percent("RolloutPercentage"), flag + "\n" + name));
        }
        return user -> {
            if (excludedUsers.matches(user) || excludedGroups.matches(user)) {
                return false;
            }
            for (String group : user.groups()) {
                FlagRule share = shares.get(group);
                if (share != null && share.matches(user)) {
                    return true;
                }
            }
            return named.matches(user) || others.matches(user);
        };
    }

    private static FlagRule chance(double percent) {
        return user -> ThreadLocalRandom.current().nextDouble(100) < percent;
    }

    private static FlagRule window(FlagNode window) {
        if (!window.get("recurrence").items().isEmpty()) {
            throw new IllegalArgumentException(
                    "this client has no recurring time windows. Ask the server through OFREP.");
        }
        String start = window.get("start").text();
        String end = window.get("end").text();
        if (start.isEmpty() && end.isEmpty()) {
            return user -> false;
        }
        long from = start.isEmpty() ? Long.MIN_VALUE : millis(start);
        long to = end.isEmpty() ? Long.MAX_VALUE : millis(end);
        return user -> {
            long now = System.currentTimeMillis();
            return from <= now && now < to;
        };
    }

    /** As in .NET, a time without an offset is local. */
    private static long millis(String text) {
        try {
            if (!text.matches("\\d{4}-.*")) {
                return OffsetDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant().toEpochMilli();
            }
            String iso = text.contains(":") ? text.replaceFirst(" ", "T") : LocalDate.parse(text) + "T00:00";
            TemporalAccessor time =
                    DateTimeFormatter.ISO_DATE_TIME.parseBest(iso, OffsetDateTime::from, LocalDateTime::from);
            return time instanceof LocalDateTime local
                    ? local.atZone(ZoneId.systemDefault()).toInstant().toEpochMilli()
                    : OffsetDateTime.from(time).toInstant().toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException("'Start' and 'End' must be times, such as 2027-03-31T08:00:00Z.", e);
        }
    }
}
