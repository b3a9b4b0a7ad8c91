using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Node.State;

/// <summary>
/// Counts down the leases on the leader, in ticks. It never ends a lease early: the tick in which a lease is granted or
/// renewed does not count.
/// </summary>
/// <remarks>
/// Each lease has one entry in a heap, ordered by the time of the next check. A renewal only changes the deadline. If
/// the entry comes up before that deadline, it is pushed back. So a renewal costs one look-up, a tick costs only the
/// leases that are due, and a lease moves in the heap at most once per time to live, however often it is renewed.
/// </remarks>
internal sealed class LeaseClock(int tickMilliseconds)
{
    /// <summary>
    /// How many ended leases may stay in the heap, in addition to the number of live ones. A lease of one year that is
    /// revoked at once must not stay there for a year.
    /// </summary>
    private const int GoneMax = 1024;

    /// <summary>An overloaded member repeats its request several times within this time.</summary>
    private const int DeferralSeconds = 2;

    /// <summary>Dead owners must lose their leases even if an overload never ends.</summary>
    private const int DeferredSecondsMax = 300;

    /// <summary>Clients may choose ids with equal hashes. A new leader would need minutes to add them.</summary>
    private readonly SortedDictionary<LeaseId, Countdown> _leases = [];
    private readonly PriorityQueue<Countdown, (long Tick, long Lease)> _due = new();
    private long _now;
    private long _deferredUntil;
    private int _goneInHeap;

    public int Count => _leases.Count;

    /// <summary>Starts to count down a lease, from its full time and <paramref name="extraTicks"/> more.</summary>
    public void Add(LeaseId lease, long ttlSeconds, long extraTicks = 0)
    {
        var countdown = new Countdown(lease, ttlSeconds, Deadline(ttlSeconds) + extraTicks);
        _leases.Add(lease, countdown);
        _due.Enqueue(countdown, (countdown.Deadline, lease.Value));
    }

    /// <summary>The lease has ended. Its entry in the heap is dropped when it comes up.</summary>
    public void Remove(LeaseId lease)
    {
        if (_leases.Remove(lease, out var countdown))
        {
            countdown.IsGone = true;
            if (!countdown.IsExpiring && ++_goneInHeap > GoneMax + _leases.Count)
            {
                DropGone();
            }
        }
    }

    public void Clear()
    {
        _leases.Clear();
        _due.Clear();
        _goneInHeap = 0;
    }

    public Countdown? Find(LeaseId lease) => _leases.GetValueOrDefault(lease);

    /// <summary>Gives a lease its full time again.</summary>
    public void Renew(Countdown countdown) => countdown.Deadline = Deadline(countdown.TtlSeconds);

    /// <summary>Whole seconds left, rounded down, not negative.</summary>
    public long SecondsLeft(Countdown countdown) =>
        Math.Max(0, countdown.Deadline - 1 - _now) * tickMilliseconds / 1000;

    /// <summary>For a short time, leases that run out stay renewable, because their owners may be waiting.</summary>
    public void Defer() => _deferredUntil = Deadline(DeferralSeconds);

    public void Tick() => _now++;

    /// <summary>Takes the leases whose time has run out, earliest first. Each is returned once.</summary>
    public void TakeExpired(int countMax, List<LeaseId> expired)
    {
        while (expired.Count < countMax && _due.TryPeek(out var countdown, out var at) && at.Tick <= _now)
        {
            _due.Dequeue();
            if (countdown.IsGone)
            {
                _goneInHeap--;
                continue;
            }

            var end = Math.Clamp(_deferredUntil, countdown.Deadline, LatestEnd(countdown));
            if (end > _now)
            {
                _due.Enqueue(countdown, (end, countdown.Lease.Value));
                continue;
            }

            countdown.IsExpiring = true;
            expired.Add(countdown.Lease);
        }
    }

    /// <summary>Takes back leases from <see cref="TakeExpired"/>, because their end could not be proposed.</summary>
    public void PutBack(IReadOnlyList<LeaseId> expired)
    {
        foreach (var lease in expired)
        {
            var countdown = _leases[lease];
            countdown.IsExpiring = false;
            _due.Enqueue(countdown, (countdown.Deadline, lease.Value));
        }
    }

    private void DropGone()
    {
        var live = _due.UnorderedItems.Where(item => !item.Element.IsGone).ToArray();
        _due.Clear();
        _due.EnqueueRange(live);
        _goneInHeap = 0;
    }

    /// <summary>A client's lease may hold a lock that others wait for, so it lasts at most twice its time.</summary>
    private long LatestEnd(Countdown countdown)
    {
        var seconds = LeaseOwner.IsOf(countdown.Lease, Caller.Server.User)
            ? DeferredSecondsMax
            : Math.Clamp(countdown.TtlSeconds, 0, DeferredSecondsMax);
        return countdown.Deadline + (seconds * 1000 / tickMilliseconds);
    }

    /// <summary>One tick more, because the present tick does not count.</summary>
    private long Deadline(long ttlSeconds) =>
        _now + 1 + ((ttlSeconds * 1000) + tickMilliseconds - 1) / tickMilliseconds;

    internal sealed class Countdown(LeaseId lease, long ttlSeconds, long deadline)
    {
        public LeaseId Lease { get; } = lease;

        public long TtlSeconds { get; } = ttlSeconds;

        public long Deadline { get; set; } = deadline;

        /// <summary>The end of the lease is proposed, so it can no longer be renewed.</summary>
        public bool IsExpiring { get; set; }

        public bool IsGone { get; set; }
    }
}
