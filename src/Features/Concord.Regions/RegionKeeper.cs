using System.Collections.Concurrent;
using Concord.Admission;
using Concord.Paxos;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Regions;

/// <summary>
/// Keeps this region up to date with the others. Only the leader does so. It reads what has changed in each region, and
/// stores what a majority agrees on.
/// </summary>
public sealed class RegionKeeper(
    RegionDirectory regions,
    GlobalValues values,
    SharedReleases releases,
    IStore store,
    ILogger<RegionKeeper> logger
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>How often the region notes that it still agrees with a majority. Each note is a write.</summary>
    private static readonly TimeSpan AgreedInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// After this time, the server that changes the list of regions has probably stopped. If not, two at once do no
    /// harm.
    /// </summary>
    private static readonly TimeSpan MoveTimeLimit = TimeSpan.FromSeconds(5);

    /// <summary>Enough to hide the latency to other regions, without overloading them.</summary>
    private const int ReadsAtOnce = 16;

    /// <summary>
    /// Larger values are read one after the other. Together they could saturate the network link, and none would arrive
    /// in time.
    /// </summary>
    private const int SmallBytesMax = GlobalValues.BytesMax / ReadsAtOnce;

    private readonly RegionLog _log = new(logger);
    private readonly ConcurrentDictionary<string, (long Heard, string Problem)> _looks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SeenRegister> _registers = new(StringComparer.Ordinal);
    private RegionGroup? _group;
    private RegionReads<Changes>? _reads;
    private long[] _revisions = [];
    private long _agreed;
    private long _moving;
    private bool _isCutOff;

    /// <summary>What a region has accepted since it was last read.</summary>
    private sealed record Changes(IReadOnlyList<(string Key, byte[] Value)> Items, long Revision);

    /// <summary>
    /// When a region last answered, in milliseconds since 1970, or 0. Also why it does not answer now. Followers and
    /// a new leader know only the stored failures.
    /// </summary>
    public (long Heard, string Problem) Look(string region) =>
        _looks.TryGetValue(region, out var own) ? own
        : RegionHealth.Read(store.View).FailureOf(region) is { } stored ? (stored.HeardUnixMs, stored.Problem)
        : (0, "");

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new StoreFollower(store, store.Time, error => _log.StepFailed(error.Message)).RepeatAsync(
            RoundAsync,
            stoppingToken
        );

    private async Task RoundAsync(CancellationToken stopping)
    {
        if (!store.Status.Leads)
        {
            _looks.Clear();
            _reads?.DropEnded();
        }
        else if (regions.Connected is { } group)
        {
            await StepAsync(group, stopping).ConfigureAwait(false);
            await StoreHealthAsync(group.List, stopping).ConfigureAwait(false);
        }
        else
        {
            _reads?.DropEnded();
        }

        await store.Time.NextTickAsync(Interval, stopping).ConfigureAwait(false);
    }

    private async Task StepAsync(RegionGroup group, CancellationToken cancellation)
    {
        if (group != _group)
        {
            _group = group;
            _registers.Clear();
            foreach (var gone in _looks.Keys.Except(group.List.Regions.Select(static region => region.Name)))
            {
                _looks.TryRemove(gone, out _);
            }

            _reads = new(group.Stores.Count, Interval, store.Time);
            _revisions = new long[group.Stores.Count];
            _moving = 0;
        }

        var answered = await _reads!
            .RoundAsync(
                region => ReadAsync(group, region, _revisions[region], cancellation),
                (region, changes) => Take(group, region, changes),
                cancellation
            )
            .ConfigureAwait(false);
        if (regions.Connected != group || await IsMovingAsync(group, cancellation).ConfigureAwait(false))
        {
            return;
        }

        var isCutOff = answered is null;
        if (isCutOff != _isCutOff)
        {
            _isCutOff = isCutOff;
            _log.Reach(isCutOff ? "no longer reaches" : "reaches");
        }

        if (answered is not { } began)
        {
            return;
        }

        if (
            await LearnAsync(group, cancellation).ConfigureAwait(false)
            && (_agreed == 0 || store.Time.GetElapsedTime(_agreed) >= AgreedInterval)
        )
        {
            await values.Known.AgreedAsync(began, cancellation).ConfigureAwait(false);
            _agreed = store.Time.GetTimestamp();
        }

        await releases.FollowAsync(cancellation).ConfigureAwait(false);
    }

    private async Task StoreHealthAsync(RegionList list, CancellationToken cancellation)
    {
        var failures =
            from region in list.Regions
            let look = Look(region.Name)
            where look.Problem.Length > 0
            select new RegionFailure(region.Name, look.Problem, look.Heard);
        var found = new RegionHealth(list.Number, [.. failures], [.. releases.Refused()]).Encode();
        var stored = RegionHealth.Read(store.View);
        if (stored.List == list.Number && !found.AsSpan().SequenceEqual(stored.Encode()))
        {
            using var local = new LocalRegion(store);
            await local.RunAsync(new([], [], [(RegionKeys.Health, found)]), cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>Whether this region knows everything that was decided before this step.</returns>
    private async Task<bool> LearnAsync(RegionGroup group, CancellationToken cancellation)
    {
        var unknown = _registers.Where(static one => !one.Value.IsKnown && one.Key != RegionKeys.Next).ToList();
        var undecided = new List<string>();
        foreach (var (key, register) in unknown)
        {
            if (register.Newest.Version > values.Known.Get(key).Version)
            {
                if (!register.IsDecided)
                {
                    undecided.Add(key);
                    continue;
                }

                var value = ChangeIdHistory.Content(register.Newest);
                await StoreAsync(group, key, value, cancellation).ConfigureAwait(false);
            }
            else
            {
                register.Learned();
            }
        }

        try
        {
            // Reading a value decides it. After the list has changed, a new region has to do so for all values.
            var bySize = undecided.ToLookup(key => _registers[key].Newest.Data.Length <= SmallBytesMax);
            await ReadAllAsync(bySize[true], ReadsAtOnce).ConfigureAwait(false);
            foreach (var key in bySize[false])
            {
                if (_registers[key].TryBeginRead(store.Time))
                {
                    await ReadAllAsync([key], 1).ConfigureAwait(false);
                }
            }

            return unknown.TrueForAll(static one => one.Value.IsKnown);
        }
        catch (Exception error) when (error is RegionException or RegionsChangedException)
        {
            _log.StepFailed(error.Message);
            return false;
        }

        Task ReadAllAsync(IEnumerable<string> keys, int atOnce) =>
            Parallel.ForEachAsync(
                keys,
                new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellation },
                async (key, stop) =>
                {
                    var (value, _) = await group.ChangeAsync(key, static _ => null, stop).ConfigureAwait(false);
                    await StoreAsync(group, key, value, stop).ConfigureAwait(false);
                }
            );
    }

    /// <summary>
    /// This region may take shorter writes than the others, for example with a ZooKeeper as its engine. A value that
    /// is too large for it must not keep it from learning the other values.
    /// </summary>
    private async Task StoreAsync(RegionGroup group, string key, RegisterValue value, CancellationToken cancellation)
    {
        try
        {
            await values.Known.LearnAsync(key, value, group.List.Number, cancellation).ConfigureAwait(false);
            _registers[key].Learned();
        }
        catch (StoreException error) when (error.Failure == StoreFailure.RequestTooLarge)
        {
            _log.TooLarge(key, error.Message);
        }
    }

    /// <summary>Continues a change of the list that somebody has begun and not ended.</summary>
    private async Task<bool> IsMovingAsync(RegionGroup group, CancellationToken cancellation)
    {
        var next = group.List.Next;
        if (next is null && _registers.TryGetValue(RegionKeys.Next, out var register) && register.IsDecided)
        {
            next = RegionList.Decode(ChangeIdHistory.Content(register.Newest).Data.Span);
        }

        if (next is null || next.Regions.Count == 0)
        {
            return false;
        }

        if (_moving == 0)
        {
            _moving = store.Time.GetTimestamp();
        }
        else if (store.Time.GetElapsedTime(_moving) > MoveTimeLimit)
        {
            _moving = store.Time.GetTimestamp();
            _log.Continues(next.Number);
            try
            {
                await regions.ContinueAsync(group.List, next, cancellation).ConfigureAwait(false);
            }
            catch (RegionException error)
            {
                _log.StepFailed(error.Message);
            }
        }

        return group.List.Next is not null;
    }

    /// <summary>This may go on after its step has ended. Null if the region gives no answer that counts.</summary>
    private async Task<Changes?> ReadAsync(RegionGroup group, int region, long after, CancellationToken cancellation)
    {
        var name = group.List.Regions[region].Name;
        try
        {
            if (!await regions.CatchUpAsync(group, region, cancellation).ConfigureAwait(false))
            {
                return null;
            }

            var (items, revision) = await group
                .Stores[region]
                .ListAsync(RegionKeys.Accepted(group.List.Number), after, cancellation)
                .ConfigureAwait(false);
            return new(items, revision);
        }
        catch (RegionException error)
        {
            if (group == _group)
            {
                _looks[name] = (Look(name).Heard, error.Message);
            }

            return null;
        }
    }

    private void Take(RegionGroup group, int region, Changes changes)
    {
        var prefix = RegionKeys.Accepted(group.List.Number);
        foreach (var (key, stored) in changes.Items)
        {
            var register = _registers.GetValueOrDefault(key[prefix.Length..]);
            if (register is null)
            {
                _registers.Add(key[prefix.Length..], register = new(group.Stores.Count));
            }

            var (ballot, value) = RegionAcceptor.Decode(stored);
            register.Take(region, ballot, value);
        }

        _revisions[region] = changes.Revision;
        _looks[group.List.Regions[region].Name] = (store.Time.GetUtcNow().ToUnixTimeMilliseconds(), "");
    }
}
