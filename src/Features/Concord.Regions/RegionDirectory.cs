using Concord.Mvcc;
using Concord.Paxos;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Regions;

/// <summary>The regions as this cluster knows them, and connections to them.</summary>
public sealed class RegionDirectory : IDisposable
{
    /// <summary>
    /// A move is a change of the list. A move that others have started may have to finish before this one.
    /// </summary>
    private const int MovesMax = 5;

    private readonly IStore _store;
    private readonly LocalRegion _local;
    private readonly RegionMover _mover;
    private readonly KnownValues _known;
    private readonly Lock _lock = new();

    /// <summary>A move reads all values from all regions. The memory is only enough for one at a time.</summary>
    private readonly SemaphoreSlim _moving = new(1);

    /// <summary>Leaving reads all values too. It must not wait for a move, because it ends one that hangs.</summary>
    private readonly SemaphoreSlim _leaving = new(1);
    private RegionGroup? _group;

    public RegionDirectory(IStore store)
    {
        _store = store;
        _local = new(store);
        _mover = new(Open);
        _known = new(store);
    }

    public RegionList List => ListIn(_store.View);

    /// <summary>This region. Null if the cluster is not in a group of regions.</summary>
    public Region? Here => HereIn(_store.View);

    /// <summary>The regions that decide now. Null if there are none yet, or if they are being changed.</summary>
    public RegionGroup? Group => Connected is { List.Next: null } group ? group : null;

    /// <summary>The regions of the present list, also while they are being changed. Null if there are none.</summary>
    public RegionGroup? Connected
    {
        get
        {
            lock (_lock)
            {
                // Within the lock, so that a caller with an older view does not end the newer group.
                var view = _store.View;
                var list = ListIn(view);
                if (
                    _group is not null
                    && (_group.List.Number != list.Number || _group.List.Next is null != list.Next is null)
                )
                {
                    _group.Dispose();
                    _group = null;
                }

                // A copy of a region is not in the list, and must not take part.
                return HereIn(view) is null
                    ? null
                    : _group ??= new(list, Open) { Known = key => Known(list.Number, key) };
            }
        }
    }

    public void Dispose()
    {
        _group?.Dispose();
        _moving.Dispose();
        _leaving.Dispose();
    }

    /// <summary>Replaces the list of the regions. If this is interrupted, the regions continue it.</summary>
    /// <param name="change">Returns the new regions, or throws if the change makes no sense.</param>
    /// <param name="isDone">Whether the regions are as wanted.</param>
    /// <param name="here">This region. Only needed for the first change.</param>
    /// <returns>False if the regions were already as wanted.</returns>
    /// <exception cref="RegionException">Too few regions answer.</exception>
    public async Task<bool> ChangeAsync(
        Func<IReadOnlyList<Region>, IReadOnlyList<Region>> change,
        Func<IReadOnlyList<Region>, bool> isDone,
        Region here,
        CancellationToken cancellation
    )
    {
        await _moving.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await ChangeAloneAsync(change, isDone, here, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _moving.Release();
        }
    }

    private async Task<bool> ChangeAloneAsync(
        Func<IReadOnlyList<Region>, IReadOnlyList<Region>> change,
        Func<IReadOnlyList<Region>, bool> isDone,
        Region here,
        CancellationToken cancellation
    )
    {
        var list = await ReadListAsync(cancellation).ConfigureAwait(false);
        var isFounder = list.Regions.Count == 0;
        var wasAlone = LoneRegion.Is(_store.View);
        if (isFounder)
        {
            // If the other address is wrong, nothing is left behind.
            foreach (var other in change([here]).Where(one => one != here))
            {
                await _mover.RequireFreeAsync(other, cancellation).ConfigureAwait(false);
            }

            await RegionMover.FoundAsync(_local, here, _known.All, cancellation).ConfigureAwait(false);
            list = await ReadListAsync(cancellation).ConfigureAwait(false);
        }

        for (var moves = 0; moves < MovesMax; moves++)
        {
            if (list.Next is null && isDone(list.Regions))
            {
                return moves > 0;
            }

            if (list.Regions.Count == 0)
            {
                throw new RegionException("Another region has removed this one meanwhile. Add it again first.");
            }

            RegionList next;
            try
            {
                if (isFounder)
                {
                    await RequireOwnAddressAsync(list.Regions[0], cancellation).ConfigureAwait(false);
                }

                next = list.Next ?? await DecideAsync(list, change(list.Regions), cancellation).ConfigureAwait(false);
            }
            catch (RegionException) when (isFounder)
            {
                // The other region cannot be added, so this cluster does not become a region either. But a call on
                // another server may have added a third one meanwhile.
                await LeaveAsync(static now => now is { Before: 0, Next: null }, cancellation).ConfigureAwait(false);
                if (wasAlone)
                {
                    await LoneRegion.BeginAsync(_local, cancellation).ConfigureAwait(false);
                }

                throw;
            }
            catch (NoMajorityException error)
            {
                throw new NoMajorityException(
                    $"{error.Message} If too many regions are lost permanently, let this one continue alone: "
                        + $"concord region leave."
                );
            }

            isFounder = false;
            await _mover.MoveAsync(list, next, cancellation).ConfigureAwait(false);
            list = await ReadListAsync(cancellation).ConfigureAwait(false);
        }

        throw new RegionsChangedException();
    }

    /// <summary>Makes sure that the cluster at the address of a region is the one that was added.</summary>
    /// <exception cref="RegionException">It does not answer, or it is another one.</exception>
    public Task RequireSameAsync(string name, CancellationToken cancellation) =>
        List.Regions.FirstOrDefault(one => one.Name == name) is { } region
            ? _mover.RequireSameAsync(region, cancellation)
            : Task.CompletedTask;

    /// <summary>Continues a change of the list that was interrupted, unless a call on this server does so.</summary>
    public async Task ContinueAsync(RegionList list, RegionList next, CancellationToken cancellation)
    {
        if (!await _moving.WaitAsync(0, cancellation).ConfigureAwait(false))
        {
            return;
        }

        try
        {
            await _mover.MoveAsync(list, next, cancellation).ConfigureAwait(false);
        }
        finally
        {
            _moving.Release();
        }
    }

    /// <summary>
    /// Lets this cluster continue alone, without asking the others. It keeps everything that it has accepted. That may
    /// be more than it has learned.
    /// </summary>
    /// <returns>False if the cluster was not in a group of regions.</returns>
    public async Task<bool> LeaveAsync(CancellationToken cancellation)
    {
        var hasLeft = await LeaveAsync(static _ => true, cancellation).ConfigureAwait(false);
        await LoneRegion.BeginAsync(_local, cancellation).ConfigureAwait(false);
        return hasLeft;
    }

    private async Task<bool> LeaveAsync(Func<RegionList, bool> shouldLeave, CancellationToken cancellation)
    {
        await _leaving.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            // A move may take this region into the next list meanwhile.
            for (var lists = 0; lists <= MovesMax; lists++)
            {
                var view = await _store.ReadAsync(cancellation).ConfigureAwait(false);
                if (HereIn(view) is not { } here || !shouldLeave(ListIn(view)))
                {
                    return lists > 0;
                }

                await LeaveListAsync(here, ListIn(view), cancellation).ConfigureAwait(false);
            }

            throw new RegionsChangedException();
        }
        finally
        {
            _leaving.Release();
        }
    }

    private async Task LeaveListAsync(Region here, RegionList list, CancellationToken cancellation)
    {
        await RegionMover.StopAsync(here, _local, list, cancellation).ConfigureAwait(false);
        var prefix = RegionKeys.Accepted(list.Number);
        var (items, _) = await _local.ListAsync(prefix, 0, cancellation).ConfigureAwait(false);
        foreach (var (key, stored) in items.Where(item => item.Key != prefix + RegionKeys.Next))
        {
            var value = ChangeIdHistory.Content(RegionAcceptor.Decode(stored).Value);
            await _known.LearnAsync(key[prefix.Length..], value, list.Number, cancellation).ConfigureAwait(false);
        }

        await RegionMover.LeaveAsync(_local, here, list.Number, cancellation).ConfigureAwait(false);
    }

    /// <summary>Brings this region or another one up to date, if one has missed a change of the list.</summary>
    /// <returns>Whether the other region accepts changes of this list.</returns>
    /// <exception cref="RegionException">It does not answer, or another cluster answers.</exception>
    public async Task<bool> CatchUpAsync(RegionGroup group, int other, CancellationToken cancellation)
    {
        var region = group.List.Regions[other];
        return Here is { } here
            && (
                region.Id == here.Id
                || await RegionMover
                    .CatchUpAsync(group.List, here, _local, region, group.Stores[other], cancellation)
                    .ConfigureAwait(false)
            );
    }

    /// <summary>The other regions will use the address. It may be unreachable from here.</summary>
    private async Task RequireOwnAddressAsync(Region here, CancellationToken cancellation)
    {
        try
        {
            await _mover.RequireSameAsync(here, cancellation).ConfigureAwait(false);
        }
        catch (RegionException error) when (error is not RegionRefusalException)
        {
            // Another machine may reach it. If not, 'concord region list' says so there.
        }
    }

    internal static RegionList ListIn(KeySpaceView view) =>
        view.Get(KnownValues.Bytes(RegionKeys.List)) is { } found
            ? RegionList.Decode(found.ValueSpan)
            : RegionList.Empty;

    private static string IdIn(KeySpaceView view) =>
        view.Get(KnownValues.Bytes(RegionKeys.Number)) is { } found ? RegionEpoch.Parse(found.ValueSpan).Region : "";

    private static Region? HereIn(KeySpaceView view) => ListIn(view).Find(IdIn(view));

    private (Ballot Promised, long Version) Known(long list, string key)
    {
        var promised = _store.View.Get(KnownValues.Bytes(RegionKeys.Promised(list) + key));
        return (
            promised?.Value.Length == Ballot.Bytes ? Ballot.Read(promised.ValueSpan) : Ballot.None,
            _known.Get(key).Version
        );
    }

    private IRegionStore Open(Region region) =>
        region.Id.Length > 0 && region.Id == IdIn(_store.View) ? _local : new RemoteRegion(region);

    private async Task<RegionList> ReadListAsync(CancellationToken cancellation) =>
        ListIn(await _store.ReadAsync(cancellation).ConfigureAwait(false));

    /// <summary>Asks the regions which list comes next. If they have stopped already, one of them knows it.</summary>
    private async Task<RegionList> DecideAsync(
        RegionList list,
        IReadOnlyList<Region> wanted,
        CancellationToken cancellation
    )
    {
        // If the password of a region has changed, only the new one works.
        var reachable = list with
        {
            Regions = [.. list.Regions.Select(one => wanted.FirstOrDefault(other => other.Id == one.Id) ?? one)],
        };
        using var group = new RegionGroup(reachable, Open);
        try
        {
            return await _mover.DecideAsync(list, group, wanted, cancellation).ConfigureAwait(false);
        }
        catch (RegionsChangedException)
        {
            foreach (var region in group.Stores)
            {
                try
                {
                    var (_, other) = await RegionMover.ReadAsync(region, cancellation).ConfigureAwait(false);
                    if (other.Group == list.Group && other.Number == list.Number && other.Next is { } next)
                    {
                        return next;
                    }
                }
                catch (RegionException)
                {
                    // Another one may know it.
                }
            }

            throw;
        }
    }
}
