using System.Text.Json;

namespace Concord.Documents.Formats;

/// <summary>A value that a writer gives together with its type.</summary>
/// <param name="Text">As clients without types get it. Empty for null.</param>
public readonly record struct TypedText(string Text, ScalarKind Type)
{
    /// <summary>
    /// How JSON, YAML and TOML write a value that is no string. Null if the text is not of that type.
    /// </summary>
    public string? Literal =>
        Type switch
        {
            ScalarKind.Number when JsonNumber.IsMatch(Text) => Text,
            ScalarKind.Boolean when Text.Trim() == Text && bool.TryParse(Text, out var isOn) => isOn ? "true" : "false",
            ScalarKind.Null when Text.Length == 0 => "null",
            _ => null,
        };

    public bool IsValid => Type == ScalarKind.Text || Literal is not null;

    /// <summary>False if typed clients would get another type from a document in this format.</summary>
    public bool FitsInto(ConfigFormat format) =>
        format.HasTypes()
            ? (format, Type) != (ConfigFormat.Toml, ScalarKind.Null)
            : new ConfigValue(Text, ScalarKind.Text, 0, 0).TypeIn(format) == Type;

    /// <summary>True if a string with this text could be taken for a number or a boolean.</summary>
    public static bool IsAmbiguous(string text) => JsonNumber.IsMatch(text) || bool.TryParse(text, out _);

    /// <summary>Null unless the text is a JSON string, number, boolean or null.</summary>
    public static TypedText? Parse(string json)
    {
        try
        {
            using var parsed = JsonDocument.Parse(json);
            var value = parsed.RootElement;
            return value.ValueKind switch
            {
                JsonValueKind.String => new(value.GetString()!, ScalarKind.Text),
                JsonValueKind.Number => new(value.GetRawText(), ScalarKind.Number),
                JsonValueKind.True or JsonValueKind.False => new(value.GetRawText(), ScalarKind.Boolean),
                JsonValueKind.Null => new("", ScalarKind.Null),
                _ => null,
            };
        }
        // The last two are for half of a surrogate pair, as an escape and as a character.
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }
}
