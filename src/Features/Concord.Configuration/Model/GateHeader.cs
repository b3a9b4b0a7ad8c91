using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>A header of a gate's requests, whose value is a published secret.</summary>
/// <param name="Secret"><c>APP/ENV:KEY</c> or <c>APP/ENV/NAME:KEY</c>.</param>
public sealed record GateHeader(string Name, string Secret)
{
    internal const string Field = "plan.gates.secret_headers";

    // The record of a rollout repeats its gates, and is written often.
    private const int CountMax = 4;
    private const int CharactersMax = 500;

    /// <summary>They decide where a request goes, or how it is framed.</summary>
    private static readonly string[] Reserved = ["Host", "Connection", "Transfer-Encoding", "Upgrade", "Expect", "TE"];

    /// <summary>Names the value that the secret had at the start. Only the server sets it.</summary>
    public string? Mask { get; init; }

    /// <summary>Null for none, so that the stored record of such a gate omits the field.</summary>
    public static IReadOnlyList<GateHeader>? From(IEnumerable<KeyValuePair<string, string>>? secrets) =>
        secrets?.Select(static one => new GateHeader(one.Key, one.Value ?? "")).ToList() is [_, ..] all ? all : null;

    internal static void Check(IReadOnlyList<GateHeader> headers)
    {
        if (headers.Count > CountMax)
        {
            throw Refusal.Invalid($"A gate has at most {CountMax} headers.", Field, "Leave some out.");
        }

        using var probe = new HttpRequestMessage();
        var taken = Reserved.ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var header in headers)
        {
            RequestText.CheckLength(header.Name + header.Secret, CharactersMax, Field);
            if (!taken.Add(header.Name) || !probe.Headers.TryAddWithoutValidation(header.Name, ""))
            {
                throw Refusal.Invalid(
                    "The name of a gate's header is invalid, reserved or repeated.",
                    Field,
                    "Use a name such as Authorization or X-Api-Key, once."
                );
            }

            header.Source();
        }
    }

    /// <summary>The error does not quote the text, because people paste the credential itself there.</summary>
    internal (ConfigPath Path, string Key) Source() =>
        Secret.Split(':', 2) is [var place, { Length: > 0 } key] && place.Split('/') is { Length: 2 or 3 } names
            ? (
                ConfigPath.From(names[0], names[1], names.ElementAtOrDefault(2) ?? ConfigNames.DefaultName, [], Field),
                key
            )
            : throw Refusal.Invalid(
                $"The header {Name} does not name a secret.",
                Field,
                "Write APP/ENV:KEY or APP/ENV/NAME:KEY, not the value."
            );
}
