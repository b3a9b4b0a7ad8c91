using System.Security.Cryptography;
using Concord.Mvcc;
using Concord.Paxos;
using Concord.Protocol.V1;

namespace Concord.Regions;

/// <summary>
/// Replaces the list of the regions. First the regions decide which list comes next. Then a majority of the old regions
/// stops taking changes. All values are copied to the new regions, and those begin to take changes. Each step can be
/// repeated by anybody, so a move that was interrupted can be continued.
/// </summary>
internal sealed class RegionMover(Func<Region, IRegionStore> open)
{
    /// <summary>How often a step is tried again because the region has changed meanwhile.</summary>
    private const int AttemptsMax = 10;

    /// <summary>Makes this region the first one of a list.</summary>
    /// <param name="readValues">
    /// Reads the shared values that it knows from earlier, once nobody can change them. Their versions continue.
    /// </param>
    /// <exception cref="RegionsChangedException">Somebody else does so at the same time.</exception>
    public static async Task FoundAsync(
        IRegionStore local,
        Region here,
        Func<IReadOnlyDictionary<string, RegisterValue>> readValues,
        CancellationToken cancellation
    )
    {
        var (stored, present) = await ReadAsync(local, cancellation).ConfigureAwait(false);
        here = here with { Id = NewId() };
        var number = RegionEpoch.Parse(stored).Number;
        if (
            present.Regions.Count > 0
            || !await TryNameAsync(local, stored, number, here.Id, [], cancellation).ConfigureAwait(false)
        )
        {
            throw new RegionsChangedException();
        }

        var list = new RegionList(number + 1, [here], Group: here.Id);
        var copies = Copies(
            readValues()
                .ToDictionary(
                    static one => one.Key,
                    static one => one.Value with { Data = ChangeIdHistory.Write(default, 0, one.Value.Data.Span) }
                )
        );
        await BeginAsync(local, here, list, copies, cancellation).ConfigureAwait(false);
    }

    /// <summary>Makes sure that a cluster can be added.</summary>
    /// <exception cref="RegionException">It does not answer, or it belongs to another group of regions.</exception>
    public async Task RequireFreeAsync(Region region, CancellationToken cancellation)
    {
        using var store = open(region);
        var (_, list) = await ReadAsync(store, cancellation).ConfigureAwait(false);
        if (list.Regions.Count > 0)
        {
            throw Taken(region, list);
        }
    }

    /// <summary>Makes sure that the cluster at the address of a region is the one that was added.</summary>
    /// <exception cref="RegionException">It does not answer, or it is another one.</exception>
    public async Task RequireSameAsync(Region region, CancellationToken cancellation)
    {
        // Without the id, this region is asked at its address too.
        using var store = open(region with { Id = "" });
        var (stored, _) = await ReadAsync(store, cancellation).ConfigureAwait(false);
        if (RegionEpoch.Parse(stored).Region != region.Id)
        {
            throw new RegionRefusalException(
                $"The address {region.Urls[0]} leads to another cluster than region '{region.Name}'. "
                    + $"Write the right address. If the cluster was replaced, remove the region first."
            );
        }
    }

    /// <summary>
    /// Lets the regions decide which list comes next. If others propose another one at the same time, only one wins.
    /// </summary>
    /// <param name="group">The regions of the list, as they can be reached now.</param>
    /// <exception cref="RegionException">
    /// A new region does not answer, or belongs to another group of regions.
    /// </exception>
    public async Task<RegionList> DecideAsync(
        RegionList list,
        RegionGroup group,
        IReadOnlyList<Region> regions,
        CancellationToken cancellation
    )
    {
        // If a list is decided already, its new regions are named. They must keep these names.
        var (pending, _) = await group
            .ChangeAsync(RegionKeys.Next, static _ => null, cancellation)
            .ConfigureAwait(false);
        if (pending.Version > 0)
        {
            return RegionList.Decode(pending.Data.Span);
        }

        await RequireFitAsync(group, regions, cancellation).ConfigureAwait(false);
        var number = list.Number;
        var named = new List<Region>();
        foreach (var region in regions)
        {
            if (list.Find(region.Id) is not { } known)
            {
                var (invited, last) = await InviteAsync(region, list, cancellation).ConfigureAwait(false);
                named.Add(invited);
                number = Math.Max(number, last);
                continue;
            }

            if (!region.IsReachedLike(known))
            {
                await RequireSameAsync(region, cancellation).ConfigureAwait(false);
            }

            named.Add(region);
        }

        var wanted = new RegionList(number + 1, named, Before: list.Number, Group: list.Group);
        var (decided, _) = await group
            .ChangeAsync(RegionKeys.Next, present => present.Version == 0 ? wanted.Encode() : null, cancellation)
            .ConfigureAwait(false);
        return RegionList.Decode(decided.Data.Span);
    }

    /// <summary>Moves from one list to the next one that was decided.</summary>
    /// <exception cref="RegionException">Too few regions answer.</exception>
    public async Task MoveAsync(RegionList list, RegionList next, CancellationToken cancellation)
    {
        // The change may be a new address or password.
        var old = list.Regions.Select(region => Opened(next.Find(region.Id) ?? region)).ToList();
        var coming = next.Regions.Select(Opened).ToList();
        try
        {
            var ending = list with { Next = next };
            var stopped = await RequireAsync(
                    old,
                    one => StopAsync(one.Region, one.Store, ending, cancellation),
                    Majority(old.Count),
                    "have stopped accepting changes"
                )
                .ConfigureAwait(false);

            // Only the regions that have stopped are read. The others could still help to decide something after the
            // read.
            var newest = new Dictionary<string, byte[]>(StringComparer.Ordinal);
            await RequireAsync(
                    stopped,
                    one => CollectAsync(one.Region, one.Store, list.Number, newest, cancellation),
                    Majority(old.Count),
                    "have sent their values"
                )
                .ConfigureAwait(false);

            // A majority that has answered knows everything that was decided. But another move, with another majority,
            // may copy a value that was not decided. So no copy counts as accepted.
            var copies = Copies(newest.ToDictionary(one => one.Key, one => RegionAcceptor.Decode(one.Value).Value));
            await RequireAsync(
                    coming,
                    one => BeginAsync(one.Store, one.Region, next, copies, cancellation),
                    Majority(coming.Count),
                    "have stored the values"
                )
                .ConfigureAwait(false);

            // A region that does not answer finds the new list later, and leaves then.
            await RequireAsync(
                    [.. old.Where(one => next.Find(one.Region.Id) is null)],
                    one => LeaveAsync(one.Store, one.Region, next.Number, cancellation),
                    0,
                    "have left"
                )
                .ConfigureAwait(false);
        }
        finally
        {
            old.Concat(coming).ToList().ForEach(static one => one.Store.Dispose());
        }

        (Region Region, IRegionStore Store) Opened(Region region) => (region, open(region));
    }

    /// <summary>
    /// This region or the other one may have been cut off while the list changed. That one gets the newer list from the
    /// other.
    /// </summary>
    /// <param name="list">The list of this region.</param>
    /// <param name="here">This region in the list.</param>
    /// <returns>True if both have this list, and take changes.</returns>
    /// <exception cref="RegionException">It does not answer, or another cluster answers.</exception>
    public static async Task<bool> CatchUpAsync(
        RegionList list,
        Region here,
        IRegionStore local,
        Region other,
        IRegionStore store,
        CancellationToken cancellation
    )
    {
        var (stored, theirs) = await ReadAsync(store, cancellation).ConfigureAwait(false);
        var epoch = RegionEpoch.Parse(stored);
        if (
            theirs.Group == list.Group
            && theirs.Number > list.Number
            && theirs.Find(epoch.Region) is { } source
            && epoch == new RegionEpoch(theirs.Number, source.Id, IsStopped: false)
        )
        {
            await (
                theirs.Find(here.Id) is { } self
                    ? BringUpAsync(local, self, store, source, theirs, cancellation)
                    : LeaveAsync(local, here, theirs.Number, cancellation)
            ).ConfigureAwait(false);
            return false;
        }

        if (epoch.Region != other.Id)
        {
            throw WrongCluster(other);
        }

        if (list.Next is null && epoch.Number < list.Number)
        {
            await BringUpAsync(store, other, local, here, list, cancellation).ConfigureAwait(false);
            return true;
        }

        return epoch == new RegionEpoch(list.Number, other.Id, IsStopped: false);
    }

    /// <summary>What a region stores under <see cref="RegionKeys.Number"/>, and its list.</summary>
    public static async Task<(byte[]? Number, RegionList List)> ReadAsync(
        IRegionStore region,
        CancellationToken cancellation
    )
    {
        var answer = await region
            .RunAsync(new([], [RegionKeys.Number, RegionKeys.List], []), cancellation)
            .ConfigureAwait(false);
        return (answer.Values[0], RegionList.Decode(answer.Values[1]));
    }

    /// <summary>From then on, the region takes no changes of this list.</summary>
    public static Task StopAsync(Region region, IRegionStore store, RegionList ending, CancellationToken cancellation)
    {
        var stopped = new RegionEpoch(ending.Number, region.Id, IsStopped: true);
        return RepeatAsync(
            store,
            epoch => Known(epoch, region).Number > ending.Number || epoch == stopped,
            (number, _) =>
                store.RunAsync(
                    new(
                        [Unchanged(number)],
                        [],
                        [(RegionKeys.Number, stopped.Encode()), (RegionKeys.List, ending.Encode())]
                    ),
                    cancellation
                ),
            cancellation
        );
    }

    /// <summary>
    /// Takes the region out of its group. It keeps the last values, and continues with them if it becomes the first
    /// region of a list.
    /// </summary>
    public static Task LeaveAsync(IRegionStore store, Region region, long number, CancellationToken cancellation) =>
        RepeatAsync(
            store,
            epoch => epoch.Region != region.Id || epoch.Number > number,
            (stored, _) =>
                store.RunAsync(
                    new(
                        [Unchanged(stored)],
                        [],
                        [
                            (RegionKeys.Number, new RegionEpoch(number, "", IsStopped: true).Encode()),
                            (RegionKeys.List, RegionList.Empty.Encode()),
                        ]
                    )
                    {
                        Delete = [RegionKeys.AllPromised, RegionKeys.AllAccepted],
                    },
                    cancellation
                ),
            cancellation
        );

    /// <summary>
    /// Another cluster answers at the address of a region, or the cluster has lost its data and with it what it has
    /// promised. It must not take part: an acknowledged change could be lost.
    /// </summary>
    public static RegionRefusalException WrongCluster(Region region) =>
        new(
            $"The cluster at the address of region '{region.Name}' is not the one that was added. "
                + $"It may be new, restored from a backup, or have left. Remove the region, and add it again."
        );

    private static RegionRefusalException Taken(Region region, RegionList list) =>
        new(
            $"The cluster at the address of '{region.Name}' shares values with other regions already: "
                + $"{string.Join(", ", list.Regions.Select(static one => one.Name))}. "
                + $"To add it here, let it leave them first: run 'concord region leave' there."
        );

    private static string NewId() => RandomNumberGenerator.GetHexString(16, lowercase: true);

    /// <summary>
    /// A region that cannot store all values never begins the next list. If the majority needed that region, no value
    /// could be changed any more, not even the large one.
    /// </summary>
    private async Task RequireFitAsync(RegionGroup group, IReadOnlyList<Region> regions, CancellationToken cancellation)
    {
        var newest = await CollectFromMajorityAsync(group, cancellation).ConfigureAwait(false);
        if (newest.Count == 0)
        {
            return;
        }

        var (name, stored) = newest.MaxBy(static one => one.Value.Length);
        var problems = (await Task.WhenAll(regions.Select(TryAsync)).ConfigureAwait(false)).OfType<string>().ToList();
        if (regions.Count - problems.Count < Majority(regions.Count))
        {
            throw new RegionException(
                $"Too few regions can store the values now, so the list has not changed. {string.Join(" ", problems)}"
            );
        }

        async Task<string?> TryAsync(Region region)
        {
            using var store = open(region);
            return await RegionCopy
                .TrySizeAsync(region, store, name, stored.Length, cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <summary>It does not wait for the other regions, because one of them may be lost.</summary>
    /// <exception cref="RegionException">No majority has answered, so a decided value may be missing.</exception>
    private static async Task<Dictionary<string, byte[]>> CollectFromMajorityAsync(
        RegionGroup group,
        CancellationToken cancellation
    )
    {
        var newest = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        var (needed, answered) = (Majority(group.Stores.Count), 0);
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var problems = await Task.WhenAll(group.List.Regions.Zip(group.Stores, AskAsync)).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return answered >= needed
            ? newest
            : throw new RegionException(
                $"{answered} of {group.Stores.Count} regions have sent their values, and {needed} are needed. "
                    + $"The list has not changed. {string.Join(" ", problems.OfType<string>())}"
            );

        async Task<string?> AskAsync(Region region, IRegionStore store)
        {
            try
            {
                await CollectAsync(region, store, group.List.Number, newest, enough.Token).ConfigureAwait(false);
                if (Interlocked.Increment(ref answered) == needed)
                {
                    await enough.CancelAsync().ConfigureAwait(false);
                }

                return null;
            }
            catch (Exception error) when (error is RegionException or OperationCanceledException)
            {
                return error.Message;
            }
        }
    }

    /// <summary>Gives a cluster the id of a new region. From then on, it can be distinguished from others.</summary>
    /// <returns>The region, and the number of the last list that it belonged to.</returns>
    private async Task<(Region Region, long Number)> InviteAsync(
        Region region,
        RegionList list,
        CancellationToken cancellation
    )
    {
        using var store = open(region);
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var (stored, theirs) = await ReadAsync(store, cancellation).ConfigureAwait(false);
            var epoch = RegionEpoch.Parse(stored);
            if (theirs.Regions.Count > 0)
            {
                if (theirs.Group != list.Group)
                {
                    throw Taken(region, theirs);
                }

                if (list.Find(epoch.Region) is { } known)
                {
                    throw new RegionRefusalException(
                        $"The address of '{region.Name}' leads to region '{known.Name}', which is in the list already."
                    );
                }

                if (theirs.Number > list.Number)
                {
                    throw new RegionsChangedException();
                }

                // It was removed while it was disconnected, and does not know it yet.
            }
            else if (epoch.Region.StartsWith(list.Group, StringComparison.Ordinal))
            {
                // Somebody adds it at the same time, or this is the second try. The id must stay.
                return (region with { Id = epoch.Region }, epoch.Number);
            }

            // It learns the values of its new regions, which may have lower versions.
            var id = $"{list.Group}-{NewId()}";
            string[] delete = [RegionKeys.Versions, RegionKeys.Followed];
            if (await TryNameAsync(store, stored, epoch.Number, id, delete, cancellation).ConfigureAwait(false))
            {
                return (region with { Id = id }, epoch.Number);
            }
        }

        throw Restless();
    }

    private static async Task<bool> TryNameAsync(
        IRegionStore store,
        byte[]? stored,
        long number,
        string id,
        IReadOnlyList<string> delete,
        CancellationToken cancellation
    )
    {
        var step = new RegionStep(
            [Unchanged(stored)],
            [],
            [
                (RegionKeys.Number, new RegionEpoch(number, id, IsStopped: true).Encode()),
                (RegionKeys.List, RegionList.Empty.Encode()),
            ]
        )
        {
            Delete = [RegionKeys.AllPromised, RegionKeys.AllAccepted, .. delete],
        };
        return (await store.RunAsync(step, cancellation).ConfigureAwait(false)).Succeeded;
    }

    /// <summary>
    /// An acceptor may accept a value late if others have accepted it. Here it has to, because the others may rely on
    /// it to have the values.
    /// </summary>
    private static async Task BringUpAsync(
        IRegionStore store,
        Region region,
        IRegionStore from,
        Region source,
        RegionList list,
        CancellationToken cancellation
    )
    {
        var values = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        await CollectAsync(source, from, list.Number, values, cancellation).ConfigureAwait(false);
        await BeginAsync(store, region, list, values, cancellation).ConfigureAwait(false);
    }

    private static int Majority(int regions) => (regions / 2) + 1;

    private static RegionCondition Unchanged(byte[]? number) => new(RegionKeys.Number, ComparisonResult.Equal, number);

    private static Dictionary<string, byte[]> Copies(IReadOnlyDictionary<string, RegisterValue> values) =>
        values.ToDictionary(
            static one => one.Key,
            static one => RegionAcceptor.Encode(RegionAcceptor.Copied, one.Value),
            StringComparer.Ordinal
        );

    /// <summary>Adds what a region has accepted, if it is newer than what the others had.</summary>
    private static async Task CollectAsync(
        Region region,
        IRegionStore store,
        long list,
        Dictionary<string, byte[]> newest,
        CancellationToken cancellation
    )
    {
        var prefix = RegionKeys.Accepted(list);
        var (items, _) = await store.ListAsync(prefix, 0, cancellation).ConfigureAwait(false);

        // If the cluster was replaced before it was read, it has nothing, and that would count as its answer.
        Known(RegionEpoch.Parse((await ReadAsync(store, cancellation).ConfigureAwait(false)).Number), region);
        lock (newest)
        {
            foreach (var (key, stored) in items)
            {
                var name = key[prefix.Length..];
                if (
                    name != RegionKeys.Next
                    && stored.Length > 0
                    && (
                        !newest.TryGetValue(name, out var known)
                        || RegionAcceptor.Decode(known).Ballot < RegionAcceptor.Decode(stored).Ballot
                    )
                )
                {
                    newest[name] = stored;
                }
            }
        }
    }

    private static Task BeginAsync(
        IRegionStore store,
        Region region,
        RegionList list,
        Dictionary<string, byte[]> values,
        CancellationToken cancellation
    ) =>
        RepeatAsync(
            store,
            epoch => Known(epoch, region).Number >= list.Number,
            async (number, present) =>
            {
                if (
                    !await RegionCopy
                        .TryCopyAsync(store, Unchanged(number), list.Number, values, cancellation)
                        .ConfigureAwait(false)
                )
                {
                    return new(false, []);
                }

                // Moves from the present list may still be in progress, and read what was accepted for it. Older lists
                // are of no use any more. The present list is of no use either if the region has missed later lists.
                long[] old = [present.Before, present.Number == list.Before ? 0 : present.Number];
                return await store
                    .RunAsync(
                        new(
                            [Unchanged(number)],
                            [],
                            [
                                (RegionKeys.List, list.Encode()),
                                (RegionKeys.Number, new RegionEpoch(list.Number, region.Id, IsStopped: false).Encode()),
                            ]
                        )
                        {
                            Delete =
                            [
                                .. old.Where(static one => one > 0).Select(RegionKeys.Promised),
                                .. old.Where(static one => one > 0).Select(RegionKeys.Accepted),
                            ],
                        },
                        cancellation
                    )
                    .ConfigureAwait(false);
            },
            cancellation
        );

    /// <exception cref="RegionException">Another cluster answers.</exception>
    private static RegionEpoch Known(RegionEpoch epoch, Region region) =>
        epoch.Region == region.Id ? epoch : throw WrongCluster(region);

    /// <summary>Repeats a step that depends on the number of the region until the step succeeds.</summary>
    private static async Task RepeatAsync(
        IRegionStore region,
        Func<RegionEpoch, bool> isDone,
        Func<byte[]?, RegionList, Task<RegionStepResult>> step,
        CancellationToken cancellation
    )
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var (number, list) = await ReadAsync(region, cancellation).ConfigureAwait(false);
            if (isDone(RegionEpoch.Parse(number)) || (await step(number, list).ConfigureAwait(false)).Succeeded)
            {
                return;
            }
        }

        throw Restless();
    }

    private static RegionException Restless() => new("Its list of regions keeps changing.");

    /// <summary>Runs a step in all regions. It must succeed in the given number of them.</summary>
    /// <returns>Those that have succeeded.</returns>
    private static async Task<List<(Region Region, IRegionStore Store)>> RequireAsync(
        List<(Region Region, IRegionStore Store)> regions,
        Func<(Region Region, IRegionStore Store), Task> step,
        int needed,
        string what
    )
    {
        var problems = await Task.WhenAll(
                regions.Select(async one =>
                {
                    try
                    {
                        await step(one).ConfigureAwait(false);
                        return null;
                    }
                    catch (RegionException error)
                    {
                        return error.Message;
                    }
                })
            )
            .ConfigureAwait(false);
        var done = regions.Where((_, index) => problems[index] is null).ToList();
        return done.Count >= needed
            ? done
            : throw new RegionException(
                $"{done.Count} of {regions.Count} regions {what}, and {needed} are needed. "
                    + $"{string.Join(" ", problems.Where(static problem => problem is not null))} "
                    + $"The change continues automatically when they answer."
            );
    }
}
