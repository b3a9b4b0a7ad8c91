using System.Text.Json;
using Concord.Configuration.Model;

namespace Concord.Configuration.Rollouts;

/// <summary>Reads JSON of any shape, because a gate may be pointed at the wrong server.</summary>
internal static class GateAnswers
{
    /// <summary>The text is stored in the record of the rollout.</summary>
    private const int LineCharacters = 300;

    public static JsonElement Member(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    /// <summary>A server may repeat a credential in any encoding, so no text of such a gate is kept.</summary>
    public static string Quote(this RemoteGate gate, string text) =>
        gate.Headers is null ? text : "(hidden, because the gate sends a secret)";

    /// <summary>The beginning of a string, on one line. Empty for other values.</summary>
    public static string Line(this JsonElement json) =>
        json.ValueKind == JsonValueKind.String
            ? string.Concat(json.GetString()!.ReplaceLineEndings(" ").EnumerateRunes().Take(LineCharacters))
            : "";
}
