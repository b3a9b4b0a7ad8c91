using Concord.Registry.Model;

namespace Concord.Registry.Expiry;

/// <summary>The decision about a service's instances that have expired or whose host is dead.</summary>
/// <param name="Held">The number of expired instances that stay unchanged for now.</param>
internal sealed record ExpiryVerdict(
    IReadOnlyList<RegistryInstance> Critical,
    IReadOnlyList<RegistryInstance> Gone,
    int Held
);

/// <summary>
/// Decides which expired instances become critical and which are removed, so that within any <see
/// cref="ExpiryRules.Interval"/> this happens only to a share of a service. Only changes that were really written
/// count. The leader keeps this state. A new leader reads from the store what its predecessor did, so that a change of
/// leader makes nothing expire earlier. It has no clock of its own.
/// </summary>
internal sealed class ExpiryPlan(ExpiryRules rules)
{
    private readonly Dictionary<string, Page> _pages = [];

    /// <summary>The time since which this member leads. Null if it has led from the start.</summary>
    private TimeSpan? _begun;

    private sealed class Page
    {
        /// <summary>Expired and lost instances by id: the revision of the record, and when it was first seen.</summary>
        public Dictionary<string, (long Revision, TimeSpan Since)> Seen { get; } = [];

        /// <summary>When instances were turned critical, within the last interval.</summary>
        public List<TimeSpan> Critical { get; } = [];

        /// <summary>When instances were removed, within the last interval.</summary>
        public List<TimeSpan> Gone { get; } = [];

        public bool IsEmpty => Seen.Count + Critical.Count + Gone.Count == 0;
    }

    /// <summary>Services with expired instances, now or within the last interval.</summary>
    public IReadOnlyCollection<string> Open => [.. _pages.Keys];

    /// <summary>Another member leads.</summary>
    /// <param name="now">
    /// The time on any clock that only goes forward. All times in this class use such a clock.
    /// </param>
    public void Clear(TimeSpan now)
    {
        _pages.Clear();
        _begun = now;
    }

    /// <param name="instances">All instances of the service.</param>
    /// <param name="isLost">Whether the host is dead. Such an instance counts as expired, but is not removed before its
    /// lease ends.</param>
    /// <param name="unixMs">The present time, in the form of the records' timestamps.</param>
    public ExpiryVerdict Evaluate(
        string service,
        IReadOnlyList<RegistryInstance> instances,
        Func<RegistryInstance, bool> isLost,
        TimeSpan now,
        long unixMs
    )
    {
        if (!_pages.TryGetValue(service, out var page))
        {
            _pages.Add(service, page = new());
            page.Critical.AddRange(instances.Where(IsDoneByExpiry).Select(one => now - Age(one, unixMs)));
        }

        page.Critical.RemoveAll(IsOver);
        page.Gone.RemoveAll(IsOver);
        var expired = instances
            .Where(one => one.IsExpired || isLost(one) || one.Record.IsOverdue(unixMs))
            .ToDictionary(static one => one.Id);
        foreach (var (id, (revision, _)) in page.Seen.ToList())
        {
            if (!expired.TryGetValue(id, out var one) || one.Revision != revision)
            {
                page.Seen.Remove(id);
            }
        }

        // The share refers to the number of instances at the beginning of the interval.
        var allowed = rules.Allowed(instances.Count + page.Gone.Count);
        var mayTurn = allowed - page.Critical.Count;

        // The state does not show how many instances the former leader has removed. It may have removed as many as were
        // allowed.
        var mayGo = _begun is { } begun && !IsOver(begun) ? 0 : allowed - page.Gone.Count;
        var (critical, gone, held) = (new List<RegistryInstance>(), new List<RegistryInstance>(), 0);
        foreach (var one in expired.Values)
        {
            if (!page.Seen.TryGetValue(one.Id, out var seen))
            {
                page.Seen.Add(one.Id, seen = (one.Revision, now));
            }

            if (one.Record.State == InstanceState.Draining)
            {
                // An instance that has announced its end has left. One that an operator has drained may only be late.
                // If it were removed at once, it would register anew and get calls again.
                var hasLeft = one.Record.Said == InstanceState.Draining || now - seen.Since >= rules.RemoveAfter;
                if (hasLeft && one is { IsExpired: true, Record.Persistent: false })
                {
                    gone.Add(one);
                }
            }
            else if (one.Record.State != InstanceState.Critical)
            {
                if (mayTurn-- > 0)
                {
                    critical.Add(one);
                }
                else
                {
                    held++;
                }
            }
            else if (
                (one.Record.Persistent ? one.Record.IsOverdue(unixMs) : one.IsExpired && IsDue(one, now - seen.Since))
                && mayGo-- > 0
            )
            {
                gone.Add(one);
            }
        }

        if (page.IsEmpty)
        {
            _pages.Remove(service);
        }

        return new(critical, gone, held);

        bool IsOver(TimeSpan then) => now - then >= rules.Interval;

        // If an instance was critical for another reason before it expired, it needs no further wait before its
        // removal. Its time to live was long enough.
        bool IsDue(RegistryInstance one, TimeSpan seen) =>
            !IsDoneByExpiry(one) || seen >= rules.RemoveAfter || Age(one, unixMs) >= rules.RemoveAfter;
    }

    /// <summary>Instances were turned critical or removed.</summary>
    public void Charge(string service, TimeSpan now, int critical = 0, int gone = 0)
    {
        if (_pages.TryGetValue(service, out var page))
        {
            page.Critical.AddRange(Enumerable.Repeat(now, critical));
            page.Gone.AddRange(Enumerable.Repeat(now, gone));
        }
    }

    private static bool IsDoneByExpiry(RegistryInstance one) =>
        one.Record.IsSilent || one.Record.BeforeLoss is not null;

    /// <summary>
    /// How long the instance has had its state. Clocks of servers differ, so a time in the future counts as now.
    /// </summary>
    private static TimeSpan Age(RegistryInstance one, long unixMs) =>
        TimeSpan.FromMilliseconds(Math.Max(0, unixMs - one.Record.StateSinceUnixMs));
}
