using Concord.Mvcc;
using Concord.Paxos;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Regions;

/// <summary>
/// A region after 'region leave'. Its own cluster orders the changes, so its <see cref="KnownValues"/> are the values.
/// Each change compares the <see cref="RegionEpoch"/>, which the first step into a new group replaces.
/// </summary>
internal static class LoneRegion
{
    public static bool Is(KeySpaceView view) => RegionEpoch.Parse(Stored(view, RegionKeys.Number)).IsAlone;

    /// <summary>Does nothing if the cluster is in a group of regions.</summary>
    public static async Task BeginAsync(IRegionStore local, CancellationToken cancellation)
    {
        while (true)
        {
            var (stored, list) = await RegionMover.ReadAsync(local, cancellation).ConfigureAwait(false);
            var epoch = RegionEpoch.Parse(stored);
            if (epoch.IsAlone || list.Find(epoch.Region) is not null)
            {
                return;
            }

            // The new number fences off servers that are still storing what the former group has decided.
            var alone = new RegionEpoch(epoch.Number + 1, "", IsStopped: true) { IsAlone = true };
            var step = new RegionStep(
                [new(RegionKeys.Number, ComparisonResult.Equal, stored)],
                [],
                [(RegionKeys.Number, alone.Encode())]
            );
            await local.RunAsync(step, cancellation).ConfigureAwait(false);
        }
    }

    /// <exception cref="RegionsChangedException">The region is no longer alone. Nothing has happened.</exception>
    public static async Task<GlobalChange> ChangeAsync(
        IStore store,
        string key,
        Func<RegisterValue, byte[]?> change,
        CancellationToken cancellation
    )
    {
        using var local = new LocalRegion(store);
        var versionKey = RegionKeys.Versions + key;
        while (true)
        {
            var view = await store.ReadAsync(cancellation).ConfigureAwait(false);
            var present = Is(view) ? KnownValues.Get(view, key) : throw new RegionsChangedException();
            if (change(present) is not { } content)
            {
                return new(present, HasChanged: false);
            }

            var step = new RegionStep(
                [Unchanged(view, RegionKeys.Number), Unchanged(view, versionKey)],
                [],
                [(RegionKeys.Values + key, content), (versionKey, KnownValues.Text(present.Version + 1))]
            );
            if ((await local.RunAsync(step, cancellation).ConfigureAwait(false)).Succeeded)
            {
                return new(new(present.Version + 1, content), HasChanged: true);
            }
        }
    }

    private static RegionCondition Unchanged(KeySpaceView view, string key) =>
        new(key, ComparisonResult.Equal, Stored(view, key));

    private static byte[]? Stored(KeySpaceView view, string key) => view.Get(KnownValues.Bytes(key))?.Value.ToArray();
}
