using Concord.Registry;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Eureka;

/// <summary>
/// The instances that changed or went within three minutes, for deltas. Each member notes them itself. After a start,
/// all instances count as changed. A client that has missed a removal notices it by the hash code, and fetches all.
/// </summary>
internal sealed class EurekaChanges(RegistryStore store, TimeProvider time) : BackgroundService
{
    /// <summary>As in Eureka. Clients fetch every 30 seconds.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(3);

    /// <summary>A client may get an instance from one member, and ask this one only after it has gone.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string, string), (RegistryInstance Instance, long At)> _changed = [];
    private Dictionary<(string, string), RegistryInstance> _known = [];
    private long _revision;

    /// <summary>The last version of each such instance, by service and id. The caller owns the result.</summary>
    public Dictionary<(string, string), RegistryInstance> Recent()
    {
        lock (_lock)
        {
            Compare();
            foreach (var (name, (_, at)) in _changed)
            {
                if (time.GetElapsedTime(at) > Retention)
                {
                    _changed.Remove(name);
                }
            }

            return _changed.ToDictionary(static one => one.Key, static one => one.Value.Instance);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        using var stopping = stoppingToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            Recent();
        }
    }

    private void Compare()
    {
        var (state, now) = (store.State(), time.GetTimestamp());
        if (state.Revision == _revision)
        {
            return;
        }

        var present = state.InstancesFrom("").ToDictionary(static one => (one.Service, one.Id));
        var gone = _known.Where(one => !present.ContainsKey(one.Key));
        var changed = present.Where(one => _known.GetValueOrDefault(one.Key)?.LooksLike(one.Value) != true);
        foreach (var (name, instance) in gone.Concat(changed))
        {
            _changed[name] = (instance, now);
        }

        (_known, _revision) = (present, state.Revision);
    }
}
