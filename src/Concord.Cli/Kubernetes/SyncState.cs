using System.Text.Json;
using System.Text.Json.Serialization;

namespace Concord.Cli.Kubernetes;

/// <summary>Settings that a Secret can hold.</summary>
/// <param name="IsStaged">The workload is a canary, and the release may be taken back.</param>
/// <param name="Revision">That of Concord's store. A successor takes no settings from a member behind it.</param>
/// <param name="Retry">It grows with each <c>concord config retry</c>.</param>
internal sealed record Candidate(
    SecretReference Reference,
    long Release,
    bool IsStaged = false,
    long Revision = 0,
    long Retry = 0
);

/// <param name="Images">Those that failed. Others may understand the settings, so they get another attempt.</param>
/// <param name="RestartedAt">A later restart asks for another attempt. Null in format 1.</param>
internal sealed record Rejection(string Reason, string Images, string? RestartedAt = null);

/// <summary>All that a successor must know of a workload. It is stored in an annotation, so keep its names.</summary>
/// <param name="Good">The last settings that worked, and that no abort can take back.</param>
/// <param name="Withdrawn">The Secrets of aborted and rejected releases, with spaces, until they are deleted.</param>
/// <param name="Serial">It grows with each change, so that the old copy which an undo restores is recognised.</param>
internal sealed record SyncState(
    Candidate? Wanted = null,
    bool IsApplied = false,
    Rejection? Rejection = null,
    SecretReference? Good = null,
    string? Withdrawn = null,
    long Serial = 0,
    int Format = SyncState.PresentFormat
)
{
    public const string Annotation = WorkloadOptions.Domain + "state";

    /// <summary>Format 1 of release 0.4 is read too. Its workloads get their settings from envFrom.</summary>
    public const int PresentFormat = 2;

    /// <summary>What the template should have. Null before the first settings.</summary>
    [JsonIgnore]
    public SecretReference? Target => Rejection is not null && Good is not null ? Good : Wanted?.Reference;

    /// <exception cref="FormatException">Somebody has edited it, or a later release wrote it.</exception>
    public static SyncState Parse(string? text)
    {
        try
        {
            var state = JsonSerializer.Deserialize(text ?? "{}", SyncStateJson.Default.SyncState) ?? new();
            return state.Format is 1 or PresentFormat
                ? state with
                {
                    Format = PresentFormat,
                }
                : throw new FormatException($"The annotation {Annotation} is from a later release. Upgrade concord.");
        }
        catch (JsonException error)
        {
            throw new FormatException($"The annotation {Annotation} is damaged. Remove it.", error);
        }
    }

    public string[] WithdrawnSecrets() => Withdrawn?.Split(' ') ?? [];

    public string ToJson() => JsonSerializer.Serialize(this, SyncStateJson.Default.SyncState);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(SyncState))]
internal sealed partial class SyncStateJson : JsonSerializerContext;
