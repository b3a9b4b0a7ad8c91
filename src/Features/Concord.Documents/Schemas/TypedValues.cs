using System.Globalization;
using System.Text.Json;
using Concord.Documents.Formats;

namespace Concord.Documents.Schemas;

/// <summary>
/// Reads a value as the type that its schema asks for, as .NET's binder does. Services get texts, so <c>8080</c> and
/// <c>"8080"</c> are the same setting. A value that cannot be read so stays a text, and fails the schema's type.
/// </summary>
internal static class TypedValues
{
    public static void Write(Utf8JsonWriter json, ConfigValue value, KeyShape shape)
    {
        var (text, kind, types) = (value.Text, value.Kind, shape.Types);
        var choice = shape.ChoiceFor(text);
        if (kind == ScalarKind.Text && (choice is not null || shape.AllowsAnyText))
        {
            json.WriteStringValue(choice ?? text);
        }
        else if (Literal(text, kind, types) is { } literal)
        {
            json.WriteRawValue(literal);
        }
        else
        {
            json.WriteStringValue(choice ?? text);
        }
    }

    private static string? Literal(string text, ScalarKind kind, HashSet<string> types)
    {
        text = kind == ScalarKind.Number ? JsonNumber.From(text) ?? text : text;
        return kind switch
        {
            ScalarKind.Null => "null",
            ScalarKind.EmptyObject => "{}",
            ScalarKind.EmptyList => "[]",
            _ when text.Length == 0 => types.Contains("string") ? null
            : types.Contains("array") ? "[]"
            : types.Contains("null") ? "null"
            : null,
            _ when Wants("boolean", ScalarKind.Boolean) && bool.TryParse(text, out var flag) => flag ? "true" : "false",
            _ when types.Contains("integer") && Integer(text.Trim()) is { } integer => integer,
            _ => Wants("number", ScalarKind.Number) ? Number(text) : null,
        };

        bool Wants(string type, ScalarKind written) => types.Count == 0 ? kind == written : types.Contains(type);
    }

    private static string? Integer(string text) =>
        decimal.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
            ? number.ToString(CultureInfo.InvariantCulture)
        : text is ['0', 'x' or 'X', .. var digits]
        && ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, null, out var bits)
            ? bits.ToString(CultureInfo.InvariantCulture)
        : null;

    /// <summary>The evaluator compares decimals, so a larger number counts as the largest one.</summary>
    private static string? Number(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? number.ToString(CultureInfo.InvariantCulture)
        : double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var large)
        && double.IsFinite(large)
            ? decimal.CreateSaturating(large).ToString(CultureInfo.InvariantCulture)
        : null;
}
