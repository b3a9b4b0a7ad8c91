package concord;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Rewrites one set of settings with the names and the nesting of a type, so that Jackson finds each of them. It notes
 * the keys that the type takes, and those that it lacks.
 */
final class Arrangement {
    private static final Set<Class<?>> OPTIONALS =
            Set.of(Optional.class, OptionalInt.class, OptionalLong.class, OptionalDouble.class);

    private final String subject;
    private final Set<String> used = new TreeSet<>();
    private final Set<String> missing = new TreeSet<>();

    /** The subject names the release in a {@link RejectedException}. */
    Arrangement(String subject) {
        this.subject = subject;
    }

    JsonNode arrange(JsonNode settings, Shape shape) {
        return arrange(List.of(new Setting("", "", settings)), shape, "", null);
    }

    KeyUsage usage() {
        return new KeyUsage(used, Set.of(), missing);
    }

    /** The preset is the object that the field has by default, or null. */
    private JsonNode arrange(List<Setting> settings, Shape shape, String key, Object preset) {
        List<Setting> arrived = settings.stream().filter(Setting::hasArrived).toList();
        boolean hasValue = arrived.stream().anyMatch(one -> !one.value().isObject());
        if (hasValue) {
            // A plain value may have keys below it, as timeout has timeout.unit. They are not for its field.
            boolean isAlone = shape instanceof Shape.Scalar ? arrived.size() == 1 : settings.size() == 1;
            if (!isAlone) {
                throw conflict(settings);
            }
            if (!(shape instanceof Shape.Sequence && arrived.get(0).value().isArray())) {
                return take(arrived.get(0));
            }
        }
        return container(children(settings), shape, arrived.isEmpty() ? key : arrived.get(0).key(), preset)
                .orElseGet(() -> asWritten(settings));
    }

    private Optional<JsonNode> container(List<Setting> children, Shape shape, String key, Object preset) {
        if (shape instanceof Shape.Group group) {
            return Optional.of(group(children, group, key, preset));
        }
        if (shape instanceof Shape.Dictionary dictionary) {
            return Optional.of(dictionary(children, dictionary.value().get(), key));
        }
        if (shape instanceof Shape.Sequence sequence) {
            return sequence(children, sequence.element().get(), key);
        }
        return shape instanceof Shape.Choice choice ? choice(children, choice, key) : Optional.empty();
    }

    private ObjectNode group(List<Setting> children, Shape.Group group, String key, Object preset) {
        ObjectNode result = Json.object();
        Object defaults = group.defaults().get();
        for (Shape.Member member : group.members()) {
            Object usual = defaults == null ? null : member.getter().apply(defaults);
            Object initial = preset == null ? usual : member.getter().apply(preset);
            List<Setting> own = member.names().stream().flatMap(name -> inside(children, name).stream()).toList();
            String ownKey = Keys.join(key, member.name());
            if (!own.isEmpty()) {
                Object inner = initial instanceof Optional<?> optional ? optional.orElse(null) : initial;
                result.set(member.name(), arrange(own, member.shape().get(), ownKey, inner));
                continue;
            }
            missing.add(ownKey);
            if (initial != null && !Objects.deepEquals(initial, usual)) {
                // The preset may be shared with the settings in use, so it is copied and never changed.
                result.set(member.name(), embedded(initial));
            } else if (initial == null && defaults != null && OPTIONALS.contains(member.type().getRawClass())) {
                result.putNull(member.name()); // It is read as empty.
            }
        }
        if (group.takesAnyKey()) {
            children.stream().filter(child -> !isFor(group, child)).forEach(one -> result.set(one.name(), take(one)));
        }
        return result;
    }

    /** Passes a default through Jackson. It fills collections and maps of its own classes. */
    private static JsonNode embedded(Object value) {
        if (value instanceof Collection<?> elements) {
            return Json.array().addAll(elements.stream().map(Arrangement::embedded).toList());
        }
        if (value instanceof Map<?, ?> entries) {
            ObjectNode object = Json.object();
            entries.forEach((key, entry) ->
                    object.set(key instanceof Enum<?> constant ? constant.name() : key.toString(), embedded(entry)));
            return object;
        }
        return value == null ? NullNode.getInstance() : new POJONode(value);
    }

    private static boolean isFor(Shape.Group group, Setting setting) {
        return group.members().stream()
                .flatMap(member -> member.names().stream())
                .anyMatch(name -> !inside(List.of(setting), name).isEmpty());
    }

    /** The keys of a map stay as they are written. */
    private ObjectNode dictionary(List<Setting> children, Shape shape, String key) {
        boolean isFlat = shape instanceof Shape.Scalar || shape instanceof Shape.Sequence;
        var entries = new LinkedHashMap<String, List<Setting>>();
        for (Setting child : isFlat ? flattened(children) : children) {
            entries.computeIfAbsent(child.name(), name -> new ArrayList<>()).add(child.arrived());
        }
        ObjectNode result = Json.object();
        entries.forEach((name, own) -> result.set(name, arrange(own, shape, Keys.join(key, name), null)));
        return result;
    }

    /** The server nests level.org.example of a .properties file, but a map of plain values needs the whole name. */
    private static List<Setting> flattened(List<Setting> settings) {
        var leaves = new ArrayList<Setting>();
        for (Setting setting : settings) {
            String name = setting.name().replace(':', '.');
            if (setting.value().isObject() && !setting.value().isEmpty()) {
                flattened(setting.arrived().children())
                        .forEach(leaf -> leaves.add(new Setting(name + "." + leaf.name(), leaf.key(), leaf.value())));
            } else {
                leaves.add(new Setting(name, setting.key(), setting.value()));
            }
        }
        return leaves;
    }

    /** It is empty unless the names are the indexes of a list without gaps. */
    private Optional<JsonNode> sequence(List<Setting> children, Shape shape, String key) {
        if (children.isEmpty() || !children.stream().allMatch(one -> one.head().matches("\\d{1,9}|\\[\\d{1,9}]"))) {
            return Optional.empty();
        }
        TreeMap<Integer, List<Setting>> elements = children.stream().collect(Collectors.groupingBy(
                child -> Integer.valueOf(child.head().replaceAll("\\D", "")),
                TreeMap::new,
                Collectors.mapping(Setting::tail, Collectors.toList())));
        if (elements.lastKey() >= elements.size()) {
            return Optional.empty();
        }
        ArrayNode result = Json.array();
        elements.forEach((index, own) -> result.add(arrange(own, shape, key + ":" + index, null)));
        return Optional.of(result);
    }

    private Optional<JsonNode> choice(List<Setting> children, Shape.Choice choice, String key) {
        List<Setting> ids = inside(children, choice.key());
        JsonNode id = ids.isEmpty() ? NullNode.getInstance() : arrange(ids, new Shape.Scalar(), key, null);
        var subtype = choice.subtypes().get(id.asText());
        if (subtype == null || !(subtype.get() instanceof Shape.Group group)) {
            return Optional.empty();
        }
        // The id comes first, or else Jackson would buffer the values, and lose their spelling.
        return Optional.of(Json.object().<ObjectNode>set(choice.key(), id).setAll(group(children, group, key, null)));
    }

    private JsonNode asWritten(List<Setting> settings) {
        if (settings.size() == 1 && settings.get(0).hasArrived()) {
            return take(settings.get(0));
        }
        Map<String, List<Setting>> names = children(settings).stream()
                .collect(Collectors.groupingBy(Setting::name, LinkedHashMap::new, Collectors.toList()));
        ObjectNode result = Json.object();
        names.forEach((name, own) -> result.set(
                name, arrange(own.stream().map(Setting::arrived).toList(), new Shape.Opaque(), name, null)));
        return result;
    }

    private JsonNode take(Setting setting) {
        used.addAll(Keys.leaves(setting.key(), setting.value()).keySet());
        return setting.value();
    }

    private static List<Setting> children(List<Setting> settings) {
        return settings.stream().flatMap(setting -> setting.children().stream()).toList();
    }

    /** The name of a field may have several parts too, as in {@code @JsonProperty("pool.size")}. */
    private static List<Setting> inside(List<Setting> children, String field) {
        String[] parts = Setting.SEPARATOR.split(field, 2);
        List<Setting> found = children.stream().flatMap(child -> child.inside(parts[0]).stream()).toList();
        return parts.length == 1 ? found : inside(children(found), parts[1]);
    }

    private RejectedException conflict(List<Setting> settings) {
        List<String> keys = settings.stream().map(Setting::key).sorted().toList();
        return new RejectedException(subject, keys.get(0) + ": sets the same field as " + keys.get(1), null);
    }
}
