using System.Text.Json;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Regions;

/// <param name="HeardUnixMs">When the region last answered; 0 if that is not known.</param>
public sealed record RegionFailure(string Name, string Problem, long HeardUnixMs);

/// <summary>A release of all regions that this one cannot publish.</summary>
/// <param name="Version">That of the shared value. 0 from a leader older than 0.6.</param>
/// <param name="IsTemporary">It only waits for a rollout or another write, and is tried again soon.</param>
/// <param name="IsFinal">
/// A running service would reject it. It is not tried again, because some later try would meet only silence.
/// </param>
public sealed record RefusedRelease(
    string Target,
    string Reason,
    long Version = 0,
    bool IsTemporary = false,
    bool IsFinal = false
);

/// <summary>
/// What is failing between the regions. Only the leader can know it, and stores each change for the other members.
/// </summary>
/// <param name="List">The number of the list of regions that it is about.</param>
public sealed record RegionHealth(
    long List,
    IReadOnlyList<RegionFailure> Failures,
    IReadOnlyList<RefusedRelease> Refused,
    int Format = 1
)
{
    public static RegionHealth Read(KeySpaceView view)
    {
        var healthy = new RegionHealth(RegionDirectory.ListIn(view).Number, [], []);
        return
            view.Get(KnownValues.Bytes(RegionKeys.Health)) is { } item
            && Decode(item.ValueSpan) is { } stored
            && stored.List == healthy.List
            ? stored
            : healthy;
    }

    internal static RegionHealth? Decode(ReadOnlySpan<byte> json)
    {
        try
        {
            return
                !json.IsEmpty
                && JsonSerializer.Deserialize(json, RegionJson.Default.RegionHealth)
                    is { Format: 1, Failures: not null, Refused: not null } stored
                ? stored
                : null;
        }
        catch (JsonException)
        {
            // Root can write anything there. The leader replaces it when it has something to report.
            return null;
        }
    }

    public RegionFailure? FailureOf(string region) => Failures.FirstOrDefault(one => one.Name == region);

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, RegionJson.Default.RegionHealth);
}
