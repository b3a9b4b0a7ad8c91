using System.Globalization;
using Concord.Client.Kv;

namespace Concord.Client.Coordination;

/// <summary>The marker of a barrier. It exists while a round is open.</summary>
/// <param name="Round">The revision that created the marker.</param>
/// <param name="Youngest">
/// The revision that created the newest place in the round. A place is the key of one participant.
/// </param>
internal sealed record BarrierMarker(long Round, long Youngest)
{
    /// <exception cref="InvalidOperationException">The key has another use.</exception>
    public static BarrierMarker From(KeyValue pair) =>
        long.TryParse(pair.Value.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var youngest)
            ? new(pair.CreateRevision, youngest)
            : throw new InvalidOperationException(
                $"The key {pair.Key} has another use, for example as a raised barrier: "
                    + $"choose another name for the rounds."
            );

    public bool Admits(long createRevision) => createRevision <= Youngest;
}
