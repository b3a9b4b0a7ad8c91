package concord;

import com.fasterxml.jackson.databind.JsonNode;
import concord.Decoder.Decoded;
import concord.FlagRule.User;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** One feature flag, prepared so that an evaluation parses nothing. It gives the same results as .NET. */
final class Flag {
    private static final Set<String> FIELDS =
            Set.of("id", "enabled", "description", "display_name", "conditions", "variants", "allocation", "telemetry");

    private final String name;
    private final FlagRule isSwitchedOn;
    private final FlagRule conditions;
    private final List<Allocation> allocations = new ArrayList<>();
    private final Map<String, Outcome> variants = new HashMap<>();
    private final String whenEnabled;
    private final String whenDisabled;

    /** The variant is null if the flag allocates none. */
    record Result(boolean isOn, Variant variant) {
        static final Result OFF = new Result(false, null);
    }

    private record Allocation(FlagRule rule, String variant) { }

    /** A variant, and whether it turns the flag on or off for its users. */
    private record Outcome(Variant variant, FlagRule turnsOn, FlagRule turnsOff) { }

    private Flag(String name, FlagNode node) {
        this.name = name;
        isSwitchedOn = says(node, "enabled", "true", "false", "true");
        conditions = FlagRule.deferred(() -> FlagRule.conditions(node.get("conditions"), name));
        for (FlagNode one : node.get("variants").items()) {
            var variant = new Variant(one.get("name").text(), one.get("configuration_value").value());
            var outcome = new Outcome(variant, overrides(one, "enabled"), overrides(one, "disabled"));
            variants.putIfAbsent(variant.name(), outcome);
        }
        variants.remove("");
        FlagNode allocation = node.get("allocation");
        whenEnabled = allocation.get("default_when_enabled").text();
        whenDisabled = allocation.get("default_when_disabled").text();
        String seed = allocation.get("seed").isSet() ? allocation.get("seed").text() : "allocation\n" + name;
        allocation.get("user").items().forEach(one -> allocate(one, FlagRule.users(one.get("users"))));
        allocation.get("group").items().forEach(one -> allocate(one, FlagRule.groups(one.get("groups"))));
        allocation.get("percentile").items().forEach(one -> allocate(
                one, FlagRule.deferred(() -> FlagRule.percentile(one.percent("from"), one.percent("to"), seed))));
    }

    /** Finds the entries that the server takes for flags too, by their names in lower case. It rejects nothing. */
    static Decoded<Map<String, Flag>> decode(JsonNode settings, String subject) {
        var flags = new HashMap<String, Flag>();
        for (var entry : Json.fields(settings)) {
            var node = new FlagNode(entry.getValue());
            String key = entry.getKey().toLowerCase(Locale.ROOT);
            if (node.get("id").text().equalsIgnoreCase(key)) {
                flags.put(key, new Flag(node.get("id").text(), node));
            } else if (hasOnlyFieldsOfFlags(entry.getValue())) {
                flags.put(key, new Flag(entry.getKey(), node));
            }
        }
        return new Decoded<>(flags, null);
    }

    Result evaluate(User user) {
        try {
            boolean isActive = isSwitchedOn.matches(user);
            boolean isOn = isActive && conditions.matches(user);
            Outcome outcome = variants.get(isOn ? variantFor(user) : whenDisabled);
            if (outcome == null) {
                return new Result(isOn, null);
            }
            boolean staysOn = isOn && !outcome.turnsOff().matches(user);
            return new Result(staysOn || isActive && outcome.turnsOn().matches(user), outcome.variant());
        } catch (IllegalArgumentException e) {
            String message = "The flag " + name + " cannot be evaluated: " + e.getMessage();
            throw new ConcordException("invalid_flag", message, null);
        }
    }

    private String variantFor(User user) {
        for (Allocation allocation : allocations) {
            if (allocation.rule().matches(user)) {
                return allocation.variant().isEmpty() ? whenEnabled : allocation.variant();
            }
        }
        return whenEnabled;
    }

    private void allocate(FlagNode entry, FlagRule rule) {
        allocations.add(new Allocation(rule, entry.get("variant").text()));
    }

    private static FlagRule overrides(FlagNode variant, String status) {
        return says(variant, "status_override", status, "none", "enabled", "disabled");
    }

    /** Matches all users if the key has the word, and otherwise none. */
    private static FlagRule says(FlagNode node, String key, String word, String... allowed) {
        return FlagRule.deferred(() -> {
            boolean hasWord = node.word(key, allowed).equals(word);
            return user -> hasWord;
        });
    }

    private static boolean hasOnlyFieldsOfFlags(JsonNode entry) {
        var names = new ArrayList<String>();
        entry.fieldNames().forEachRemaining(field -> names.add(field.toLowerCase(Locale.ROOT)));
        return names.contains("enabled") && FIELDS.containsAll(names);
    }
}
