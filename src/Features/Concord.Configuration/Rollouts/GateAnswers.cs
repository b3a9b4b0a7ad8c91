using System.Text.Json;

namespace Concord.Configuration.Rollouts;

/// <summary>Reads JSON of any shape, because a gate may be pointed at the wrong server.</summary>
internal static class GateAnswers
{
    /// <summary>The text is stored in the record of the rollout.</summary>
    private const int LineCharacters = 300;

    public static JsonElement Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    /// <summary>The beginning of a string, on one line. Empty for other values.</summary>
    public static string Line(this JsonElement json) =>
        json.ValueKind == JsonValueKind.String
            ? string.Concat(json.GetString()!.ReplaceLineEndings(" ").EnumerateRunes().Take(LineCharacters))
            : "";
}
