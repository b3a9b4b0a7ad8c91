package concord;

import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.CreatorProperty;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeDeserializer;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Asks Jackson for the {@link Shape} of a type, and refuses types that no release could bind correctly. */
final class Shapes {
    private static final Supplier<Shape> OPAQUE = Shape.Opaque::new;

    private final DeserializationContext context = Mapper.context();
    private final AnnotationIntrospector annotations = context.getAnnotationIntrospector();
    private final Map<JavaType, Shape> groups = new HashMap<>();

    private Shapes() {
    }

    /** Throws IllegalArgumentException if the type, or a type in it, cannot be bound. */
    static Shape of(Class<?> type) {
        var shapes = new Shapes();
        try {
            return shapes.of(shapes.context.constructType(type), type.getName()).get();
        } catch (JsonMappingException e) {
            throw new IllegalArgumentException(type.getName() + " cannot be bound: " + e.getOriginalMessage(), e);
        }
    }

    private Supplier<Shape> of(JavaType type, String place) throws JsonMappingException {
        return of(type, context.findContextualValueDeserializer(type, null), place);
    }

    private Supplier<Shape> of(JavaType type, JsonDeserializer<?> reader, String place) throws JsonMappingException {
        if (type.hasRawClass(Optional.class)) {
            return of(type.containedTypeOrUnknown(0), place);
        }
        TypeDeserializer subtypes = context.getFactory().findTypeDeserializer(context.getConfig(), type);
        if (subtypes != null) {
            return choice(type, subtypes, place);
        }
        if (type.getTypeHandler() != null) { // The field has @JsonTypeInfo, rather than its type.
            return OPAQUE;
        }
        if (reader instanceof AbstractDeserializer || reader instanceof UnsupportedTypeDeserializer) {
            throw unbindable(place, "Jackson has no reader for " + type.getRawClass().getName());
        }
        if (reader instanceof BeanDeserializerBase bean) {
            return bean(type, bean, place);
        }
        if (reader instanceof ContainerDeserializerBase<?> container && type.isContainerType()) {
            Supplier<Shape> content = of(type.getContentType(), container.getContentDeserializer(), place);
            return type.isMapLikeType() ? () -> new Shape.Dictionary(content) : () -> new Shape.Sequence(content);
        }
        return leaf(reader);
    }

    private static Supplier<Shape> leaf(JsonDeserializer<?> reader) {
        if (reader == null) { // Jackson's containers of strings have none.
            return Shape.Scalar::new;
        }
        return reader.logicalType() == null ? OPAQUE : switch (reader.logicalType()) {
            case Array, Collection -> () -> new Shape.Sequence(OPAQUE);
            case Map, POJO, Untyped -> OPAQUE;
            default -> Shape.Scalar::new;
        };
    }

    private Supplier<Shape> choice(JavaType type, TypeDeserializer reader, String place) throws JsonMappingException {
        var config = context.getConfig();
        var subtypes = new HashMap<String, Supplier<Shape>>();
        var base = config.introspectClassAnnotations(type).getClassInfo();
        for (NamedType named : config.getSubtypeResolver().collectAndResolveSubtypesByTypeId(config, base)) {
            JavaType subtype = context.constructType(named.getType());
            if (context.findContextualValueDeserializer(subtype, null) instanceof BeanDeserializerBase bean) {
                String id = reader.getTypeIdResolver().idFromValueAndType(null, named.getType());
                subtypes.put(named.hasName() ? named.getName() : id, bean(subtype, bean, place));
            }
        }
        return reader.getPropertyName() == null ? OPAQUE : () -> new Shape.Choice(reader.getPropertyName(), subtypes);
    }

    private Supplier<Shape> bean(JavaType type, BeanDeserializerBase reader, String place)
            throws JsonMappingException {
        ValueInstantiator creators = reader.getValueInstantiator();
        if (creators.canCreateUsingDelegate() || creators.canCreateUsingArrayDelegate()) {
            return OPAQUE;
        }
        if (!creators.canCreateUsingDefault() && !creators.canCreateFromObjectWith()) {
            if (creators.canInstantiate()) { // From one string or number.
                return Shape.Scalar::new;
            }
            throw unbindable(place, type.getRawClass().getName() + " has no constructor that Jackson can call");
        }
        if (!groups.containsKey(type)) {
            groups.put(type, null); // Ends the recursion for a type that contains itself.
            BeanDescription description = context.getConfig().introspect(type);
            boolean hasDefaults = creators.canCreateUsingDefault() && type.hasRawClass(creators.getValueClass());
            groups.put(type, new Shape.Group(
                    members(description, reader),
                    description.findAnySetterAccessor() != null,
                    () -> hasDefaults ? orNull(() -> creators.createUsingDefault(Mapper.context())) : null));
        }
        return () -> groups.get(type);
    }

    private List<Shape.Member> members(BeanDescription owner, BeanDeserializerBase reader)
            throws JsonMappingException {
        var members = new ArrayList<Shape.Member>();
        var byName = new TreeMap<String, SettableBeanProperty>();
        reader.properties().forEachRemaining(property -> byName.put(property.getName(), property));
        reader.creatorProperties().forEachRemaining(property -> byName.put(property.getName(), property));
        List<SettableBeanProperty> properties = List.copyOf(byName.values());
        for (SettableBeanProperty property : properties) {
            if (property.isInjectionOnly() || property.isIgnorable() || isSetByOthers(property, properties)) {
                continue;
            }
            String place = owner.getBeanClass().getName() + "." + property.getName();
            if (members.stream().anyMatch(other -> Keys.match(other.name(), property.getName()))) {
                throw unbindable(place, "another field has the same name in another spelling");
            }
            Supplier<Shape> shape = of(property.getType(), property.getValueDeserializer(), place);
            field(property).ifPresent(field -> requireWritable(field, shape.get(), place));
            members.add(new Shape.Member(names(property), property.getType(), shape, getter(owner, property)));
        }
        for (BeanPropertyDefinition definition : owner.findProperties()) {
            members.addAll(unwrapped(definition));
        }
        return List.copyOf(members);
    }

    /** The members of a field with {@code @JsonUnwrapped} stand beside those of its owner. */
    private List<Shape.Member> unwrapped(BeanPropertyDefinition definition) throws JsonMappingException {
        AnnotatedMember field = definition.getPrimaryMember();
        NameTransformer renaming = field == null ? null : annotations.findUnwrappingNameTransformer(field);
        Shape shape = renaming == null ? null : of(definition.getPrimaryType(), field.getFullName()).get();
        if (!(shape instanceof Shape.Group group)) {
            return List.of();
        }
        return group.members().stream()
                .map(one -> new Shape.Member(
                        List.of(renaming.transform(one.name())), one.type(), one.shape(), owner -> null))
                .toList();
    }

    private List<String> names(SettableBeanProperty property) {
        var names = new ArrayList<>(List.of(property.getName()));
        property.findAliases(context.getConfig()).forEach(alias -> names.add(alias.getSimpleName()));
        String setter = property.getMember() == null ? "" : property.getMember().getName();
        if (setter.startsWith("set") && Keys.match(property.getName(), setter.replaceFirst("set", "is"))) {
            names.add(setter.substring("set".length())); // setOpen of the field isOpen
        }
        return List.copyOf(names);
    }

    /** The field into which Jackson would write directly, without a constructor or a setter. */
    private static Optional<Field> field(SettableBeanProperty property) {
        return !(property instanceof CreatorProperty) && property.getMember() instanceof AnnotatedField field
                ? Optional.of(field.getAnnotated())
                : Optional.empty();
    }

    /** A field is left to a constructor or a setter that takes its key. A constructor with keys sets final fields. */
    private static boolean isSetByOthers(SettableBeanProperty property, List<SettableBeanProperty> all) {
        return field(property).filter(field -> all.stream()
                .filter(other -> field(other).isEmpty())
                .anyMatch(other -> Keys.match(other.getName(), property.getName())
                        || other instanceof CreatorProperty && Modifier.isFinal(field.getModifiers())))
                .isPresent();
    }

    /** A final field would be overwritten after the constructor has checked it, and a constant not at all. */
    private static void requireWritable(Field field, Shape shape, String place) {
        boolean isParameter = Arrays.stream(field.getDeclaringClass().getDeclaredConstructors())
                .map(Constructor::getParameterTypes)
                .anyMatch(parameters -> List.of(parameters).contains(field.getType()));
        if (Modifier.isFinal(field.getModifiers()) && (shape instanceof Shape.Scalar || isParameter)) {
            throw unbindable(place, "the field is final, so use a record, a setter or Jackson's module for Kotlin");
        }
    }

    private static UnaryOperator<Object> getter(BeanDescription owner, SettableBeanProperty property) {
        AnnotatedMember accessor = owner.findProperties().stream()
                .filter(one -> Keys.match(one.getName(), property.getName()))
                .map(one -> owner.getBeanClass().isRecord()
                        ? owner.findMethod(one.getInternalName(), null)
                        : one.hasField() ? one.getField() : one.getGetter())
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        if (accessor == null) {
            return object -> null;
        }
        accessor.fixAccess(true);
        return object -> orNull(() -> accessor.getValue(object));
    }

    /** What fails has no default. If it is a constructor, Jackson calls it too, and its exception is the rejection. */
    private static Object orNull(Callable<Object> source) {
        try {
            return source.call();
        } catch (Exception e) {
            return null;
        }
    }

    private static IllegalArgumentException unbindable(String place, String reason) {
        return new IllegalArgumentException(
                place + " cannot be bound: " + reason + ". Mark a field that is no setting as transient.");
    }
}
