using System.Collections.Immutable;
using Concord.Mvcc;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Eureka;

/// <summary>All services at one moment. Immutable.</summary>
/// <param name="Version">It grows with each change that a client could see.</param>
/// <param name="Count">The number of instances.</param>
internal sealed record EurekaSnapshot(
    long Version,
    int Count,
    ImmutableSortedDictionary<string, EurekaService> Services
)
{
    /// <summary>The services by place, for callers who walk through all of them.</summary>
    public KeyValuePair<string, EurekaService>[] Ordered => field ??= [.. Services];

    public EurekaEntry? Find(string service, string id) =>
        Services.GetValueOrDefault(service)?.Present.GetValueOrDefault(id);
}

/// <summary>
/// The registry in the terms of Eureka, with the changes of three minutes for deltas. Each member keeps it itself, and
/// reads only the instances that have changed. After a start, all count as changed. A client that has missed a removal
/// notices it by the hash code, and fetches all.
/// </summary>
internal sealed partial class EurekaFleet(RegistryStore store, TimeProvider time, ILogger<EurekaFleet> logger)
    : BackgroundService
{
    /// <summary>As in Eureka. Clients fetch every 30 seconds.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromMinutes(3);

    /// <summary>A client may get an instance from one member, and ask this one only after it has gone.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private EurekaSnapshot _snapshot = new(
        0,
        0,
        ImmutableSortedDictionary.Create<string, EurekaService>(StringComparer.Ordinal)
    );
    private long _revision;

    /// <summary>It may be behind the store.</summary>
    public EurekaSnapshot Known => Volatile.Read(ref _snapshot);

    /// <summary>The fleet in this member's newest state of the store, and that state.</summary>
    public (EurekaSnapshot Fleet, KeySpaceView View) Read()
    {
        lock (_lock)
        {
            var state = store.State();
            if (state.Revision != _revision)
            {
                CatchUp(state);
                _revision = state.Revision;
            }

            return (_snapshot, state.Store);
        }
    }

    public void ForgetOldChanges()
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            foreach (var (name, service) in _snapshot.Services)
            {
                Set(
                    name,
                    service.WithoutChanges(_snapshot.Version + 1, at => time.GetElapsedTime(at, now) > Retention)
                );
            }
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        store.Follower(time, error => LogFailed(logger, error)).TickAsync(Interval, RefreshAsync, stoppingToken);

    [LoggerMessage(10702, LogLevel.Error, "Following the registry for Eureka's clients failed; trying again")]
    private static partial void LogFailed(ILogger logger, Exception error);

    private Task RefreshAsync(CancellationToken stopping)
    {
        Read();
        ForgetOldChanges();
        return Task.CompletedTask;
    }

    private void CatchUp(RegistryState state)
    {
        if (_revision > 0 && RegistryChanges.Since(state.Store, _revision) is { } changed)
        {
            foreach (var (service, id) in changed)
            {
                Note(service, id, state.Instance(service, id));
            }

            return;
        }

        var present = state.InstancesFrom("").ToDictionary(static one => (one.Service, one.Id));
        var known = _snapshot.Services.SelectMany(static one => one.Value.Present.Keys.Select(id => (one.Key, id)));
        foreach (var (service, id) in known.Union(present.Keys))
        {
            Note(service, id, present.GetValueOrDefault((service, id)));
        }
    }

    private void Note(string name, string id, RegistryInstance? instance)
    {
        if (instance is null || _snapshot.Find(name, id)?.Shows(instance) != true)
        {
            var service = _snapshot.Services.GetValueOrDefault(name, EurekaService.Empty);
            var entry = instance is null ? null : EurekaEntry.Of(instance);
            Set(name, service.With(_snapshot.Version + 1, id, entry, time.GetTimestamp()));
        }
    }

    private void Set(string name, EurekaService next)
    {
        var (version, count, services) = _snapshot;
        var before = services.GetValueOrDefault(name, EurekaService.Empty);
        if (next != before)
        {
            _snapshot = new(
                version + 1,
                count + next.Present.Count - before.Present.Count,
                next.IsEmpty ? services.Remove(name) : services.SetItem(name, next)
            );
        }
    }
}
