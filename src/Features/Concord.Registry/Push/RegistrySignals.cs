using Concord.Admission;

namespace Concord.Registry.Push;

/// <summary>
/// Signals from the follower of the store to the expiry and the checks. There are no queues: names wait in sets, which
/// are bounded by the number of instances.
/// </summary>
public sealed class RegistrySignals
{
    private readonly Lock _lock = new();
    private readonly HashSet<(string Service, string Id)> _ended = [];
    private readonly HashSet<(string Service, string Id)> _changed = [];

    /// <summary>Services share these counters by their hash, so a name leaves nothing behind.</summary>
    private readonly long[] _versions = new long[256];
    private long _resets;
    private bool _membershipChanged = true;
    private bool _agentsChanged;

    /// <summary>The heartbeat key of an instance was written or deleted. Handlers must not block.</summary>
    internal event Action<string, string>? BeatChanged;

    /// <summary>Signals that the expiry has something to do.</summary>
    public WakeUp Expiry { get; } = new();

    public WakeUp Checks { get; } = new();

    public void OnBeatChanged(string service, string id) => BeatChanged?.Invoke(service, id);

    public void BeatEnded(string service, string id)
    {
        lock (_lock)
        {
            _ended.Add((service, id));
        }

        Expiry.Signal();
    }

    public void InstanceChanged(string service, string id)
    {
        lock (_lock)
        {
            _changed.Add((service, id));
            CounterOf(service)++;
        }

        Checks.Signal();
    }

    /// <summary>Members that run checks came or went, or the changes are unknown.</summary>
    public void MembershipChanged()
    {
        lock (_lock)
        {
            _membershipChanged = true;
            _resets++;
        }

        Checks.Signal();
    }

    /// <summary>Agents came or went, so their checks may belong to the servers now.</summary>
    public void AgentsChanged()
    {
        lock (_lock)
        {
            _agentsChanged = true;
        }

        Checks.Signal();
    }

    /// <summary>Grows after each change of a record of the service, and sometimes without one.</summary>
    public long VersionOf(string service)
    {
        lock (_lock)
        {
            return _resets + CounterOf(service);
        }
    }

    public bool TakeAgentsChanged()
    {
        lock (_lock)
        {
            var taken = _agentsChanged;
            _agentsChanged = false;
            return taken;
        }
    }

    public IReadOnlyCollection<(string Service, string Id)> TakeEnded()
    {
        lock (_lock)
        {
            var taken = _ended.ToList();
            _ended.Clear();
            return taken;
        }
    }

    public (bool Membership, IReadOnlyCollection<(string Service, string Id)> Instances) TakeChanged()
    {
        lock (_lock)
        {
            var taken = (_membershipChanged, _changed.ToList());
            _membershipChanged = false;
            _changed.Clear();
            return taken;
        }
    }

    private ref long CounterOf(string service) =>
        ref _versions[service.GetHashCode(StringComparison.Ordinal) & (_versions.Length - 1)];
}
