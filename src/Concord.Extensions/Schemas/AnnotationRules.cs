using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Concord.Extensions.Schemas;

/// <summary>Translates data annotations into the keywords of JSON Schema.</summary>
internal static class AnnotationRules
{
    /// <summary>Other rules may need services or further properties. The instance checks them itself.</summary>
    public static bool IsExported(ValidationAttribute rule) =>
        rule
            is RequiredAttribute
                or RangeAttribute
                or RegularExpressionAttribute
                or UrlAttribute
                or EmailAddressAttribute
                or MinLengthAttribute
                or MaxLengthAttribute
                or LengthAttribute
                or StringLengthAttribute
                or AllowedValuesAttribute
                or DeniedValuesAttribute;

    public static void Apply(Attribute annotation, JsonObject schema)
    {
        var type = (string?)schema["type"];
        var size = type switch
        {
            "array" => "Items",
            "object" => "Properties",
            _ => "Length",
        };
        (string Keyword, JsonNode? Value)[] keywords = annotation switch
        {
            DescriptionAttribute text => [("description", text.Description)],
            DisplayAttribute text => [("title", text.GetName()), ("description", text.GetDescription())],
            RequiredAttribute { AllowEmptyStrings: false } when type == "string" => [AtLeast(1)],
            RangeAttribute range when type is "integer" or "number" =>
            [
                (range.MinimumIsExclusive ? "exclusiveMinimum" : "minimum", Number(range.Minimum)),
                (range.MaximumIsExclusive ? "exclusiveMaximum" : "maximum", Number(range.Maximum)),
            ],
            MinLengthAttribute rule => [AtLeast(rule.Length)],
            MaxLengthAttribute { Length: >= 0 } rule => [("max" + size, rule.Length)],
            LengthAttribute rule => [AtLeast(rule.MinimumLength), ("max" + size, rule.MaximumLength)],
            StringLengthAttribute rule => [AtLeast(rule.MinimumLength), ("max" + size, rule.MaximumLength)],

            // The attribute matches the whole text, and accepts an empty one.
            RegularExpressionAttribute rule => [("pattern", $"^(?:{rule.Pattern})?$")],
            UrlAttribute => [("format", "uri"), ("pattern", (string?)schema["pattern"] ?? "^(https?|ftp)://")],
            EmailAddressAttribute => [("format", "email")],
            AllowedValuesAttribute rule => [("enum", Choices(rule.Values))],
            DeniedValuesAttribute rule => [("not", new JsonObject { ["enum"] = Choices(rule.Values) })],
            _ => [],
        };
        foreach (var (keyword, value) in keywords.Where(static one => one.Value is not null))
        {
            schema[keyword] = value;
        }

        (string, JsonNode?) AtLeast(int length) =>
            ("min" + size, length > ((int?)schema["min" + size] ?? 0) ? length : null);
    }

    /// <returns>Null for a bound such as <see cref="double.MaxValue"/>, which limits nothing.</returns>
    public static decimal? Number(object? value) =>
        decimal.TryParse(
            Convert.ToString(value, CultureInfo.InvariantCulture),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : null;

    private static JsonArray Choices(object?[] values) => new([.. values.OfType<object>().Select(Choice)]);

    private static JsonNode? Choice(object value) =>
        value switch
        {
            string or char or Enum => value.ToString(),
            bool flag => flag,
            _ => Number(value),
        };
}
