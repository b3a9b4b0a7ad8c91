using Concord.Store;

namespace Concord.Replica;

/// <summary>
/// The calls that the replica has accepted and not answered yet, by number, with their deadlines. Only the replica's
/// turns use this class.
/// </summary>
internal sealed class ReplicaCalls(ReplicaSharedState shared, ReplicaOptions options)
{
    /// <summary>
    /// Reads that take longer are counted as slow. A read round usually takes one round trip; this is several
    /// heartbeats.
    /// </summary>
    private static readonly TimeSpan SlowRead = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// With more brief calls than this, another thread is woken to complete them, because the thread of the turn has
    /// its own work.
    /// </summary>
    private const int HereMax = 4;

    private readonly ReplicaMetrics _metrics = options.Metrics;
    private readonly long _timeout = Timestamps(options, options.RequestTimeout);
    private readonly long _slowRead = Timestamps(options, SlowRead);
    private readonly Dictionary<long, ReplicaRequest> _underWay = [];
    private readonly Queue<(long Number, long Deadline)> _deadlines = new();
    private readonly List<ReplicaRequest> _answered = [];
    private int _answeredCommands;

    // The numbers start at a random value, because other members repeat them in their answers. An answer to an earlier
    // run of this process must not match a call of this run.
    private long _last = (long)options.NewSeed() & 0x3FFF_FFFF_0000_0000;

    public int Count => _underWay.Count;

    /// <summary>
    /// When the present turn began. The duration of calls that end in it is measured up to this time.
    /// </summary>
    public long TurnBegan { get; set; }

    /// <summary>Returns a number that no call had before.</summary>
    public long NextNumber() => ++_last;

    public long Add(ReplicaRequest request)
    {
        var number = NextNumber();
        _underWay.Add(number, request);
        _deadlines.Enqueue((number, request.Deadline));
        if (request.Kind == RequestKind.Propose)
        {
            _metrics.ProposalsPending.Add(1);
        }

        return number;
    }

    /// <summary>The call, or null if it has timed out.</summary>
    public ReplicaRequest? Find(long number) => _underWay.GetValueOrDefault(number);

    /// <summary>Moves a call to the answered ones. Returns null if it has timed out.</summary>
    public ReplicaRequest? Finish(long number)
    {
        if (!_underWay.Remove(number, out var request))
        {
            return null;
        }

        if (request.Kind == RequestKind.Propose)
        {
            _metrics.ProposalsPending.Add(-1);
            _answeredCommands++;
        }
        else if (request.Kind == RequestKind.Read && TurnBegan - (request.Deadline - _timeout) > _slowRead)
        {
            _metrics.ReadsSlow.Add(1);
        }

        shared.Release(request);
        _answered.Add(request);
        return request;
    }

    public void Finish<T>(long number, T result)
    {
        if (Finish(number) is ReplicaRequest<T> request)
        {
            request.SetResult(result);
        }
    }

    public void Fail(long number, StoreException failure)
    {
        if (Finish(number) is not { } request)
        {
            return;
        }

        request.SetFailure(failure);
        if (request.Kind == RequestKind.Propose)
        {
            _metrics.ProposalsFailed.Add(1);
        }
        else if (request.Kind == RequestKind.Read)
        {
            _metrics.ReadsFailed.Add(1);
        }
    }

    public void TimeOut(long now, Func<StoreException> failure)
    {
        while (_deadlines.TryPeek(out var next))
        {
            var isUnderWay = _underWay.ContainsKey(next.Number);
            if (isUnderWay && next.Deadline > now)
            {
                break;
            }

            _deadlines.Dequeue();
            if (isUnderWay)
            {
                Fail(next.Number, failure());
            }
        }
    }

    public void FailAll(StoreException failure)
    {
        foreach (var number in _underWay.Keys.ToArray())
        {
            Fail(number, failure);
        }
    }

    /// <summary>Continues the callers of the answered calls.</summary>
    /// <param name="here">If this is not null, it gets a few brief calls. The caller completes them after the turn,
    /// which saves waking a thread.</param>
    public void Complete(List<ReplicaRequest>? here = null)
    {
        if (_answeredCommands > 0)
        {
            shared.Inbox.Answered(_answeredCommands);
            _answeredCommands = 0;
        }

        if (here?.Count + _answered.Count <= HereMax && _answered.TrueForAll(static request => request.IsBrief))
        {
            here!.AddRange(_answered);
            _answered.Clear();
        }

        shared.Pump.Complete(_answered);
        _answered.Clear();
    }

    private static long Timestamps(ReplicaOptions options, TimeSpan time) =>
        (long)(time.TotalSeconds * options.Time.TimestampFrequency);
}
