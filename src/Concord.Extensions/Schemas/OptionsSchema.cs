using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;

namespace Concord.Extensions.Schemas;

/// <summary>
/// Describes a type as the configuration binder reads it. The exporter of System.Text.Json would follow the serializer,
/// which has other names, converters and rules for properties without setters.
/// </summary>
internal sealed class OptionsSchema(bool requireKeys, bool rejectUnknownKeys)
{
    public const string Reflection = "The properties of options classes are read by reflection.";

    private const string TimeSpanPattern = @"^-?(\d+|(\d+[.:])?\d+:[0-5]?\d(:[0-5]?\d(\.\d{1,7})?)?)$";

    /// <summary>A class that contains itself is described only at its first level.</summary>
    private readonly HashSet<Type> _ancestors = [];

    public static JsonArray List(IEnumerable<string?> texts) => new([.. texts.Select(static text => (JsonNode?)text)]);

    public static JsonObject Group(JsonObject properties, IReadOnlyList<string> required)
    {
        var schema = new JsonObject { ["type"] = "object", ["properties"] = properties };
        if (required.Count > 0)
        {
            schema["required"] = List(required);
        }

        return schema;
    }

    /// <param name="defaults">The object that the binder would fill; null if it creates one.</param>
    [RequiresUnreferencedCode(Reflection)]
    public JsonObject Of(Type type, object? defaults)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        return Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => type.IsDefined(typeof(FlagsAttribute))
                ? Typed("string")
                : new()
                {
                    ["type"] = "string",
                    ["enum"] = List(Enum.GetNames(type)),
                    ["x-ignore-case"] = true,
                },
            TypeCode.Boolean => Typed("boolean"),
            >= TypeCode.SByte and <= TypeCode.UInt64 => new()
            {
                ["type"] = "integer",
                ["minimum"] = Bound("MinValue"),
                ["maximum"] = Bound("MaxValue"),
            },
            TypeCode.Single or TypeCode.Double or TypeCode.Decimal => Typed("number"),
            _ when type == typeof(TimeSpan) => new()
            {
                ["type"] = "string",
                ["title"] = "A time span, such as 00:00:30",
                ["pattern"] = TimeSpanPattern,
            },
            _ when type == typeof(object) || type == typeof(byte[]) || type.IsAssignableTo(typeof(IConfiguration)) =>
            [],
            _ when TypeDescriptor.GetConverter(type).CanConvertFrom(typeof(string)) => Typed("string"),
            _ => Composite(type, defaults),
        };

        decimal? Bound(string name) => AnnotationRules.Number(type.GetField(name)!.GetRawConstantValue());
    }

    private static JsonObject Typed(string type) => new() { ["type"] = type };

    private static bool Is(Type type, Type generic) => type.IsGenericType && type.GetGenericTypeDefinition() == generic;

    [RequiresUnreferencedCode(Reflection)]
    private JsonObject Composite(Type type, object? defaults)
    {
        if (!_ancestors.Add(type))
        {
            return [];
        }

        var element = type.GetInterfaces()
            .Append(type)
            .FirstOrDefault(static one => Is(one, typeof(IEnumerable<>)))
            ?.GenericTypeArguments[0];
        var schema =
            element is null ? Class(type, defaults)
            : Is(element, typeof(KeyValuePair<,>))
                ? new() { ["type"] = "object", ["additionalProperties"] = Of(element.GenericTypeArguments[1], null) }
            : new() { ["type"] = "array", ["items"] = Of(element, null) };
        _ancestors.Remove(type);
        return schema;
    }

    [RequiresUnreferencedCode(Reflection)]
    private JsonObject Class(Type type, object? defaults)
    {
        defaults ??= type.IsAbstract ? null : type.GetConstructor(Type.EmptyTypes)?.Invoke(null);
        var (properties, required) = (new JsonObject(), new List<string>());
        foreach (
            var property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
                .Where(IsBound)
                .DistinctBy(static one => one.Name)
        )
        {
            var name = property.GetCustomAttribute<ConfigurationKeyNameAttribute>()?.Name ?? property.Name;
            var value = defaults is null ? null : property.GetValue(defaults);
            var schema = Of(property.PropertyType, value);
            var annotations = property.GetCustomAttributes().ToList();
            var rules = annotations.OfType<ValidationAttribute>().Where(AnnotationRules.IsExported).ToList();
            annotations.ForEach(annotation => AnnotationRules.Apply(annotation, schema));
            if (!rules.TrueForAll(rule => rule.IsValid(value)) || (value is not null && schema.ContainsKey("required")))
            {
                required.Add(name);
            }
            else if (
                MayBeNull(property)
                && rules.TrueForAll(static rule => rule.IsValid(null))
                && schema["type"] is { } only
            )
            {
                schema["type"] = List([(string?)only, "null"]);
                schema["enum"]?.AsArray().Add(null);
            }

            properties[name] = schema;
        }

        var group = Group(properties, requireKeys ? required : []);
        if (rejectUnknownKeys)
        {
            group["additionalProperties"] = false;
        }

        return group;

        // Without a setter, the binder can only fill an object that the property holds, or call a constructor.
        bool IsBound(PropertyInfo property) =>
            property.GetMethod is { IsPublic: true } getter
            && getter.GetParameters().Length == 0
            && !property.PropertyType.IsAssignableTo(typeof(Delegate))
            && (
                property.SetMethod?.IsPublic == true
                || defaults is null
                || !(
                    property.PropertyType.IsValueType
                    || TypeDescriptor.GetConverter(property.PropertyType).CanConvertFrom(typeof(string))
                )
            );
    }

    private static bool MayBeNull(PropertyInfo property) =>
        new NullabilityInfoContext().Create(property).ReadState != NullabilityState.NotNull;
}
