using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Configuration.FeatureFlags;
using Concord.Documents.Model;

namespace Concord.Api.Native.FeatureFlags;

internal sealed record OfrepRequest(OfrepContext? Context = null);

[Description("Other attributes are ignored.")]
internal sealed record OfrepContext(
    [property: Description("The user: a text or a number.")] JsonElement? TargetingKey = null,
    [property: Description("A list of texts or numbers, or one of them. Other values are ignored.")]
        JsonElement? Groups = null
)
{
    /// <summary>Providers in dynamically typed languages send a numeric id as a number.</summary>
    public string User() =>
        TargetingKey is not { ValueKind: not JsonValueKind.Null } key ? ""
        : IsName(key) ? TextOf(key, "targetingKey")
        : throw Invalid("targetingKey", "must be a text or a number", "Send the name or the id of the user.");

    /// <summary>Providers send a program's whole context, in which the attribute may have any form.</summary>
    public IReadOnlyList<string> GroupNames()
    {
        JsonElement[] items = Groups is { ValueKind: JsonValueKind.Array } list
            ? [.. list.EnumerateArray()]
            : [Groups ?? default];
        return [.. items.Where(IsName).Select(static one => TextOf(one, "groups"))];
    }

    private static bool IsName(JsonElement value) => value.ValueKind is JsonValueKind.String or JsonValueKind.Number;

    private static string TextOf(JsonElement name, string field)
    {
        try
        {
            return name.ToString();
        }
        catch (InvalidOperationException)
        {
            throw Invalid(field, "is not valid Unicode", "Send UTF-8.");
        }
    }

    private static ConfigException Invalid(string field, string fault, string remedy) =>
        new(new ConfigError(ConfigErrorCode.InvalidRequest, $"'context.{field}' {fault}.", $"context.{field}", remedy));
}

internal sealed record OfrepMetadata([property: Description("Whether the flag is on for the user.")] bool Enabled);

[Description("A value with its reason, or an error.")]
internal sealed record OfrepResult(
    string? Key,
    [property: Description("The value of the variant, or else a boolean.")] JsonElement? Value = null,
    string? Reason = null,
    string? Variant = null,
    OfrepMetadata? Metadata = null,
    string? ErrorCode = null,
    string? ErrorDetails = null
)
{
    private static readonly JsonElement True = JsonElement.Parse("true");
    private static readonly JsonElement False = JsonElement.Parse("false");

    public static OfrepResult Of(string key, FlagResult result) =>
        result.Value is null
            ? new(key, ErrorCode: Word(result.Reason), ErrorDetails: result.Explanation)
            : new(key, ValueOf(result.Value), Word(result.Reason), VariantOf(result), new(result.Enabled));

    private static JsonElement ValueOf(string json) =>
        json switch
        {
            "true" => True,
            "false" => False,
            _ => JsonElement.Parse(json),
        };

    /// <summary>The provider for Python fails without a variant.</summary>
    private static string VariantOf(FlagResult result) => result.Variant ?? (result.Enabled ? "on" : "off");

    private static string Word(FlagReason reason) =>
        reason switch
        {
            // For DISABLED, the provider for Go ignores the value and returns the program's default.
            FlagReason.Static or FlagReason.Disabled => "STATIC",
            FlagReason.TargetingMatch => "TARGETING_MATCH",
            FlagReason.Split => "SPLIT",
            FlagReason.ParseError => "PARSE_ERROR",
            FlagReason.TargetingKeyMissing => "TARGETING_KEY_MISSING",
            _ => "GENERAL",
        };
}

internal sealed record OfrepResults(IReadOnlyList<OfrepResult> Flags);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(OfrepRequest))]
[JsonSerializable(typeof(OfrepResults))]
internal sealed partial class OfrepJson : JsonSerializerContext;
