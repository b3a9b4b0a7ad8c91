using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Mvcc;

namespace Concord.Backups;

/// <summary>
/// What a cluster knows about its scheduled backups, and the rules that follow from it. It is stored in the key space,
/// so each new leader continues with it. A cluster deletes only the files in its ledger.
/// </summary>
/// <param name="Time">When the newest backup was taken. Before the first one, when the schedule began.</param>
/// <param name="Target">Where the newest backup is. Empty before the first one.</param>
/// <param name="Names">The backups that this cluster has verified and not deleted, oldest first.</param>
/// <param name="HasDefaultRetention">A property of the data directory, which a restore takes from here.</param>
public sealed record BackupLedger(
    ulong ClusterId,
    DateTimeOffset Time,
    string Target,
    long Bytes,
    IReadOnlyList<string> Names,
    bool HasDefaultRetention
)
{
    /// <summary>A name that this member does not find may be in the directory of one of so many others.</summary>
    private const int OtherFoldersMax = 4;

    /// <summary>Twice the most that a cluster may keep, and about 130 KB.</summary>
    private const int NamesMax = 2000;

    public static ReadOnlyMemory<byte> Key { get; } = "/concord/backups/v1/ledger"u8.ToArray();

    /// <summary>The names to forget if the target never allows a deletion.</summary>
    [JsonIgnore]
    public IEnumerable<string> Overflow => Names.SkipLast(NamesMax);

    /// <summary>Null if there is none, or if root has overwritten it. A new ledger deletes nothing.</summary>
    public static BackupLedger? Of(KeySpaceView view)
    {
        try
        {
            return view.Get(Key.Span) is { } stored
                ? JsonSerializer.Deserialize(stored.Value.Span, LedgerJson.Default.BackupLedger)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, LedgerJson.Default.BackupLedger);

    /// <summary>A time far in the future comes from a wrong clock, and must not stop the schedule.</summary>
    public bool IsDue(DateTimeOffset now, TimeSpan interval, string target) =>
        target != Target || (now - Time).Duration() >= interval;

    /// <summary>The backups to delete once a further one is verified. Those that have vanished do not count.</summary>
    public IEnumerable<string> Expired(IReadOnlySet<string> present, int keep) =>
        Names
            .Where(name => present.Contains(name) && BackupName.Parse(name)?.ClusterId == ClusterId)
            .SkipLast(keep - 1);

    /// <summary>The names to forget, so that the ledger stays small if somebody else deletes the files.</summary>
    public IEnumerable<string> Vanished(IReadOnlySet<string> present, int keep) =>
        Names.Except(present).SkipLast(OtherFoldersMax * keep);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(BackupLedger))]
internal sealed partial class LedgerJson : JsonSerializerContext;
