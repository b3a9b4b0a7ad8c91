using System.Security.Cryptography;
using System.Threading.Channels;
using System.Threading.RateLimiting;
using Concord.Admission;
using Concord.Paxos;
using Concord.Protocol;

namespace Concord.Regions;

/// <param name="HasChanged">False if the function has kept the value.</param>
public readonly record struct GlobalChange(RegisterValue Value, bool HasChanged);

/// <summary>
/// The regions of one list, with connections to all of them. It changes shared values: a majority of the regions has to
/// accept each change.
/// </summary>
public sealed class RegionGroup : IDisposable
{
    /// <summary>
    /// How long a change may take. Then the call fails with an unknown outcome. The command line waits for 10 seconds,
    /// and must get this answer.
    /// </summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(8);

    /// <summary>The timeout for one phase, so that a lost answer does not use up the whole time.</summary>
    private static readonly TimeSpan PhaseMax = TimeSpan.FromSeconds(3);

    /// <summary>The longest pause after the first conflict between two servers. It doubles each time.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(40);

    private readonly Dictionary<string, KeptProposer> _proposers = new(StringComparer.Ordinal);

    /// <summary>
    /// The kibibytes of the values in progress. Each is in memory about ten times, because all regions get a copy.
    /// </summary>
    private readonly ConcurrencyLimiter _travelling;
    private readonly int _travellingMax;
    private readonly RegionRequests[] _requests;

    public RegionGroup(RegionList list, Func<Region, IRegionStore> open, long? memoryBytes = null)
    {
        _travellingMax = (int)Math.Clamp((memoryBytes ?? ProcessLimits.MemoryBytes) / 128 >> 10, 1, 1 << 20);
        _travelling = new(new() { PermitLimit = _travellingMax, QueueLimit = int.MaxValue });

        // Both phases of all values in progress fit, with room for short ones.
        _requests = [.. list.Regions.Select(_ => new RegionRequests(3 * _travellingMax))];
        List = list;
        Stores = [.. list.Regions.Select(open)];
    }

    public RegionList List { get; }

    /// <summary>What this region knows about a value without asking. See <see cref="Proposer.Observe"/>.</summary>
    public Func<string, (Ballot Promised, long Version)> Known { get; init; } = static _ => default;

    /// <summary>The clusters, in the order of the list.</summary>
    public IReadOnlyList<IRegionStore> Stores { get; }

    /// <summary>The number of names for which this group keeps a proposer.</summary>
    public int Proposers => _proposers.Count;

    /// <summary>
    /// Changes a value. The function gets the present one, and returns the new content or null to keep it. It may be
    /// called several times, but the change happens at most once.
    /// </summary>
    /// <param name="looksFirst">Nothing is stored for an unused name until a majority has answered and the function
    /// has a value for it. Callers can ask for any number of names, and the regions would keep them for ever.</param>
    /// <param name="bytes">The size of the present or the new value, whichever is larger.</param>
    /// <exception cref="NoMajorityException">No majority has answered. The message says whether the change may have
    /// happened.</exception>
    /// <exception cref="RegionsChangedException">The regions are being changed. Nothing has happened.</exception>
    public async Task<GlobalChange> ChangeAsync(
        string key,
        Func<RegisterValue, byte[]?> change,
        CancellationToken cancellation,
        bool looksFirst = false,
        int bytes = 0
    )
    {
        var kept = Take(key);
        try
        {
            await kept.Turn.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                using var room = await RoomAsync(bytes, cancellation).ConfigureAwait(false);
                var changed = await ChangeAsync(kept, key, change, looksFirst, bytes, cancellation)
                    .ConfigureAwait(false);
                kept.HasValue |= changed.Value.Version > 0;
                return changed;
            }
            finally
            {
                kept.Turn.Release();
            }
        }
        finally
        {
            Leave(key, kept);
        }
    }

    public void Dispose()
    {
        _travelling.Dispose();
        Array.ForEach(_requests, static requests => requests.Dispose());
        foreach (var store in Stores)
        {
            store.Dispose();
        }
    }

    private async Task<GlobalChange> ChangeAsync(
        KeptProposer kept,
        string key,
        Func<RegisterValue, byte[]?> change,
        bool looksFirst,
        int bytes,
        CancellationToken cancellation
    )
    {
        var proposer = kept.Proposer;
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(TimeLimit);
        var id = RandomId();
        var problems = new string?[Stores.Count];
        long firstVersion = 0;
        RegisterValue? happened = null;
        var hasChanged = false;
        byte[]? content = null;
        try
        {
            for (var attempt = 0; ; attempt++)
            {
                var known = Known(key);
                proposer.Observe(known.Promised, known.Version);
                looksFirst &= !kept.HasValue && known == default;
                if (
                    looksFirst
                    && await IsUnusedAsync(key, problems, timeLimit.Token).ConfigureAwait(false) is { } isUnused
                )
                {
                    looksFirst = false;
                    if (isUnused && change(default) is null)
                    {
                        return default;
                    }
                }

                if (!looksFirst)
                {
                    var result = await RunAsync(proposer, key, Once, bytes, problems, timeLimit.Token)
                        .ConfigureAwait(false);
                    if (result.Outcome == ChangeOutcome.Done)
                    {
                        return new(happened ?? ChangeIdHistory.Content(result.Value), hasChanged);
                    }
                }

                var pause = (int)RetryDelay.After(attempt + 1, PauseMin, 64 * PauseMin).TotalMilliseconds;
                await Task.Delay(RandomNumberGenerator.GetInt32(1, pause), timeLimit.Token).ConfigureAwait(false);
            }

            // Only the last call counts. An earlier one may have seen a value that never became final.
            byte[]? Once(RegisterValue present)
            {
                if (firstVersion > 0)
                {
                    // The outcome of an earlier attempt is not known, and the change must not happen twice.
                    var version = ChangeIdHistory.VersionOf(present, firstVersion, id) ?? throw Unknown(true, problems);
                    happened = version > 0 ? new(version, content) : null;
                    if (happened is not null)
                    {
                        hasChanged = true;
                        return null;
                    }
                }

                var next = change(ChangeIdHistory.Content(present));
                hasChanged = next is not null;
                if (next is null)
                {
                    return null;
                }

                content = next;
                firstVersion = firstVersion == 0 ? present.Version + 1 : Math.Min(firstVersion, present.Version + 1);
                return ChangeIdHistory.Write(present, id, next);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Unknown(firstVersion > 0, problems);
        }
        catch (Exception error) when (firstVersion > 0 && error is RegionsChangedException or NoMajorityException)
        {
            throw Unknown(true, problems);
        }
    }

    /// <summary>Waits until there is memory for a value. Null for a short one, which never waits.</summary>
    private async Task<RateLimitLease?> RoomAsync(int bytes, CancellationToken cancellation)
    {
        if (bytes < 1 << 10)
        {
            return null;
        }

        try
        {
            var room = await _travelling
                .AcquireAsync(Math.Min(bytes >> 10, _travellingMax), cancellation)
                .ConfigureAwait(false);
            return room.IsAcquired ? room : throw new RegionsChangedException();
        }
        catch (ObjectDisposedException)
        {
            // This group has ended, because there is a new list.
            throw new RegionsChangedException();
        }
    }

    /// <param name="mayHaveHappened">Some region may have got the change.</param>
    private static NoMajorityException Unknown(bool mayHaveHappened, string?[] problems) =>
        new(
            string.Join(
                ' ',
                [
                    "No majority of the regions has answered in time.",
                    .. problems.OfType<string>(),
                    .. mayHaveHappened
                        ? ["The change may have happened. Read the value before you repeat the change."]
                        : Array.Empty<string>(),
                ]
            )
        );

    private static ulong RandomId() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    private KeptProposer Take(string key)
    {
        lock (_proposers)
        {
            if (!_proposers.TryGetValue(key, out var found))
            {
                // Ballots of earlier runs must never be used again, so each run has its own id.
                _proposers.Add(key, found = new(new(RandomId(), Quorums.Of(List.Regions.Count))));
            }

            found.Calls++;
            return found;
        }
    }

    /// <summary>The number of values is limited, but callers can ask for any number of names without a value.</summary>
    private void Leave(string key, KeptProposer kept)
    {
        lock (_proposers)
        {
            if (--kept.Calls == 0 && !kept.HasValue)
            {
                _proposers.Remove(key);
            }
        }
    }

    /// <summary>
    /// Whether a majority has never heard of this name. Each value needs the promises of a majority first. So there is
    /// no value then, and no earlier change with an unknown outcome that a read would have to decide.
    /// </summary>
    /// <returns>Null if too few regions have answered. False if a proposer has to ask the regions.</returns>
    private async Task<bool?> IsUnusedAsync(string key, string?[] problems, CancellationToken cancellation)
    {
        using var phase = new Phase(cancellation);
        var (unused, outsiders) = (0, 0);
        var asked = Enumerable.Range(0, Stores.Count).Select(LookAsync).ToList();
        await foreach (var answered in Task.WhenEach(asked).WithCancellation(cancellation).ConfigureAwait(false))
        {
            var (region, isUsed, error) = await answered.ConfigureAwait(false);
            problems[region] = error is RegionException ? error.Message : null;
            unused += error is null ? 1 : 0;
            outsiders += error is RegionsChangedException or RegionRefusalException or ObjectDisposedException ? 1 : 0;

            // The proposer reports why too many regions take no part.
            if (isUsed || outsiders > (Stores.Count - 1) / 2)
            {
                return false;
            }

            if (unused > Stores.Count / 2)
            {
                return true;
            }
        }

        return null;

        async Task<(int Region, bool IsUsed, Exception? Error)> LookAsync(int region)
        {
            try
            {
                using var place = await _requests[region].EnterAsync(0, phase.Needed).ConfigureAwait(false);
                var isUsed = await RegionAcceptor
                    .IsUsedAsync(List.Regions[region], Stores[region], key, List.Number, phase.Stop)
                    .ConfigureAwait(false);
                return (region, isUsed, null);
            }
            catch (Exception error)
            {
                return (region, false, error);
            }
        }
    }

    private async Task<ChangeResult> RunAsync(
        Proposer proposer,
        string key,
        Func<RegisterValue, byte[]?> change,
        int bytes,
        string?[] problems,
        CancellationToken cancellation
    )
    {
        var request = proposer.Begin(change);
        var isEnded = false;
        try
        {
            while (true)
            {
                using var phase = new Phase(cancellation);
                bytes = Math.Max(bytes, (request as ProposerRequest.Accept)?.Value.Data.Length ?? 0);
                var answers = Channel.CreateUnbounded<(int Region, AcceptorAnswer? Answer, Exception? Error)>();
                for (var region = 0; region < Stores.Count; region++)
                {
                    _ = AskAsync(region, key, request, bytes, answers.Writer, phase);
                }

                ProposerRequest? next = null;
                var (withAnotherList, strangers) = (0, 0);
                for (var left = Stores.Count; left > 0 && next is null; left--)
                {
                    var (region, answer, error) = await answers.Reader.ReadAsync(cancellation).ConfigureAwait(false);
                    withAnotherList += error is RegionsChangedException ? 1 : 0;
                    strangers += error is RegionRefusalException ? 1 : 0;
                    problems[region] = error is RegionException ? error.Message : null;
                    if (answer is null)
                    {
                        continue;
                    }

                    (next, var result) = proposer.Receive(region, answer);
                    if (result is { } done)
                    {
                        isEnded = true;
                        return done;
                    }
                }

                if (next is null)
                {
                    isEnded = true;
                    var result = proposer.GiveUp();

                    // A few regions may not know the newest list yet. The others can decide without them.
                    if (
                        result.Outcome != ChangeOutcome.Contended
                        || withAnotherList + strangers <= (Stores.Count - 1) / 2
                    )
                    {
                        return result;
                    }

                    throw strangers == 0
                        ? new RegionsChangedException()
                        : new NoMajorityException(
                            $"No majority of the regions is available. {string.Join(' ', problems.OfType<string>())}"
                        );
                }

                request = next;
            }
        }
        finally
        {
            if (!isEnded)
            {
                proposer.GiveUp();
            }
        }
    }

    /// <summary>
    /// Asks one region. Slower regions still get the request, which brings them up to date. A region that is too far
    /// behind misses it, and learns the value later (<see cref="RegionKeeper"/>).
    /// </summary>
    private async Task AskAsync(
        int region,
        string key,
        ProposerRequest request,
        int bytes,
        ChannelWriter<(int Region, AcceptorAnswer? Answer, Exception? Error)> answers,
        Phase phase
    )
    {
        try
        {
            using var place = await _requests[region].EnterAsync(bytes, phase.Needed).ConfigureAwait(false);
            var answer = await RegionAcceptor
                .AskAsync(List.Regions[region], Stores[region], key, request, List.Number, phase.Stop)
                .ConfigureAwait(false);
            answers.TryWrite((region, answer, null));
        }
        catch (ObjectDisposedException)
        {
            // This group has ended, because there is a new list.
            answers.TryWrite((region, null, new RegionsChangedException()));
        }
        catch (Exception error)
        {
            // The proposer only has to know that this region gives no answer.
            answers.TryWrite((region, null, error));
        }
    }

    /// <summary>One question to all regions. Requests that were sent go on after its end.</summary>
    private sealed class Phase : IDisposable
    {
        private readonly CancellationTokenSource _stop;
        private readonly CancellationTokenSource _needed;

        public Phase(CancellationToken cancellation)
        {
            _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            _stop.CancelAfter(PhaseMax);
            _needed = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            (Stop, Needed) = (_stop.Token, _needed.Token);
        }

        /// <summary>The time is up, or the caller has left.</summary>
        public CancellationToken Stop { get; }

        /// <summary>Like <see cref="Stop"/>, but also cancelled when the phase ends.</summary>
        public CancellationToken Needed { get; }

        public void Dispose()
        {
            _needed.Cancel();
            _needed.Dispose();
            _stop.Dispose();
        }
    }

    private sealed class KeptProposer(Proposer proposer)
    {
        public Proposer Proposer => proposer;

        public SemaphoreSlim Turn { get; } = new(1);

        /// <summary>The calls that use the proposer or wait for their turn.</summary>
        public int Calls { get; set; }

        public bool HasValue { get; set; }
    }
}
