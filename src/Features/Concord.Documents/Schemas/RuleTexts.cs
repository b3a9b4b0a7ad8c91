using Concord.Documents.Model;

namespace Concord.Documents.Schemas;

/// <summary>Says what a keyword demands. It sees only the schema, so no text can contain a setting's value.</summary>
internal static class RuleTexts
{
    private const int ChoicesShown = 20;

    public static string Of(Subschema schema, string keyword) =>
        Limit(schema, keyword)
        ?? keyword switch
        {
            "type" => $"must be of type {string.Join(" or ", schema.Texts(keyword))}",
            "const" => $"must be {Choices(schema)}",
            "enum" => $"must be one of {Choices(schema)}",
            "anyOf" => "must match one of the schema's alternatives",
            "oneOf" => "must match exactly one of the schema's alternatives",
            "not" => "is excluded by the schema",
            "uniqueItems" => "must not have equal elements",
            _ => $"must satisfy {Operand(schema, keyword)}",
        };

    public static IEnumerable<string> Limits(Subschema schema) =>
        schema.Keywords.Keys.Select(keyword => Limit(schema, keyword)).OfType<string>();

    private static string? Limit(Subschema schema, string keyword) =>
        keyword switch
        {
            "minimum" => "must be at least",
            "maximum" => "must be at most",
            "exclusiveMinimum" => "must be above",
            "exclusiveMaximum" => "must be below",
            "multipleOf" => "must be a multiple of",
            "minLength" or "minItems" or "minProperties" => "must have a length of at least",
            "maxLength" or "maxItems" or "maxProperties" => "must have a length of at most",
            "pattern" => "must match",
            "format" => "must have the format",
            _ => null,
        }
            is { } demand
            ? $"{demand} {Operand(schema, keyword)}"
            : null;

    private static string Operand(Subschema schema, string keyword) =>
        ConfigNames.Shorten(string.Join(", ", schema.Texts(keyword)).ReplaceLineEndings(" "));

    private static string Choices(Subschema schema) =>
        string.Join(", ", schema.Choices.Take(ChoicesShown).Select(Subschema.TextOf).Select(ConfigNames.Shorten))
        + (schema.Choices.Skip(ChoicesShown).Any() ? ", …" : "");
}
