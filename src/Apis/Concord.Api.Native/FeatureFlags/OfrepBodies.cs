using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Configuration.FeatureFlags;

namespace Concord.Api.Native.FeatureFlags;

internal sealed record OfrepRequest(OfrepContext? Context = null);

[Description("Other attributes are ignored.")]
internal sealed record OfrepContext(
    [property: Description("The user.")] string? TargetingKey = null,
    IReadOnlyList<string>? Groups = null
);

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
    public static OfrepResult Of(string key, FlagResult result) =>
        result.Value is null
            ? new(key, ErrorCode: Word(result.Reason), ErrorDetails: result.Explanation)
            : new(key, JsonElement.Parse(result.Value), Word(result.Reason), result.Variant, new(result.Enabled));

    private static string Word(FlagReason reason) =>
        reason switch
        {
            FlagReason.Static => "STATIC",
            FlagReason.Disabled => "DISABLED",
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
