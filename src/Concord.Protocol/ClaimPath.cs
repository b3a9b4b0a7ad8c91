using System.Text.Json;

namespace Concord.Protocol;

/// <summary>
/// Finds a claim by a path with dots, such as <c>realm_access.roles</c>. Names may contain dots themselves, as in
/// <c>kubernetes.io.namespace</c>.
/// </summary>
internal static class ClaimPath
{
    /// <summary>The elements of a list, or the one value, as texts. Null if the claim is absent.</summary>
    public static IReadOnlyList<string>? Values(JsonElement claims, string path)
    {
        if (claims.ValueKind != JsonValueKind.Object)
        {
            return null;
        }

        if (claims.TryGetProperty(path, out var claim))
        {
            IEnumerable<JsonElement> values =
                claim.ValueKind == JsonValueKind.Array ? claim.EnumerateArray() : new[] { claim };
            return [.. values.Select(Text).OfType<string>()];
        }

        for (var dot = path.IndexOf('.', 0); dot >= 0; dot = path.IndexOf('.', dot + 1))
        {
            if (claims.TryGetProperty(path[..dot], out var inner) && Values(inner, path[(dot + 1)..]) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static string? Text(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString(),
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
            _ => null,
        };
}
