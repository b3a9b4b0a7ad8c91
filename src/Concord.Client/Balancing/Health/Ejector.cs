using System.Collections.Concurrent;
using Concord.Client.Balancing.Routing;
using Concord.Client.Registry;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Balancing.Health;

/// <summary>
/// Decides which endpoints of a pool are ejected, and when they return. All methods except <see cref="Request"/> need
/// the lock of the pool.
/// </summary>
/// <remarks>
/// One user can make five calls fail in a row, so an ejection does not prove that an instance is broken. Two rules
/// keep that user from sending the calls of all others to a dead host. A worse endpoint takes over the place of an
/// ejected one, and an ejected endpoint that works comes before the critical ones of a panic.
/// </remarks>
internal sealed class Ejector(string service, EndpointPoolOptions options, ILogger log)
{
    /// <summary>The endpoints that calls want to eject, with the reasons.</summary>
    private readonly ConcurrentDictionary<PoolEndpoint, string> _failing = new();
    private TimeSpan _nextSweep = options.Outliers.Interval;

    /// <summary>The ejected endpoints that are better than the critical ones of a panic.</summary>
    public static List<PoolEndpoint> Needed(RouteTable table, TimeSpan now) =>
        table.IsPanic && table.Callable.Any(static one => one.Instance.State == InstanceState.Critical)
            ?
            [
                .. table.Callable.Where(one =>
                    one.Health is { IsEjected: true, IsNeeded: false } && one.Health.Works(now)
                ),
            ]
            : [];

    /// <summary>Notes an endpoint for the next <see cref="EjectRequested"/>.</summary>
    public void Request(PoolEndpoint endpoint, string reason) => _failing[endpoint] = reason;

    /// <summary>True if the table has to be built again.</summary>
    public bool EjectRequested(IReadOnlyList<PoolEndpoint> all, TimeSpan now)
    {
        var hasEjected = false;
        foreach (var (endpoint, reason) in _failing.IsEmpty ? [] : _failing.ToArray())
        {
            _failing.TryRemove(endpoint, out _);
            hasEjected |= TryEject(all, endpoint, reason, now);
        }

        return hasEjected;
    }

    /// <summary>
    /// Ends ejections and slow starts, and compares success rates. True if the table has to be built again.
    /// </summary>
    public bool Tick(RouteTable table, TimeSpan now)
    {
        var rebuild = EjectRequested(table.Candidates, now);
        foreach (var endpoint in table.Candidates)
        {
            var health = endpoint.Health;
            if (health.IsEjected && now >= health.EjectedUntil)
            {
                Return(endpoint, now);
                rebuild = true;
            }
            else if (health.RampSince is { } since)
            {
                rebuild = true;
                if (now - since >= options.SlowStart.Window)
                {
                    health.RampSince = null;
                }
            }
        }

        rebuild |=
            table.Callable.Any(one => one.Health.IsNeeded && !one.Health.Works(now)) || Needed(table, now).Count > 0;
        if (now >= _nextSweep)
        {
            _nextSweep = now + options.Outliers.Interval;
            rebuild |= Sweep(table.Candidates, now);
        }

        return rebuild;
    }

    /// <summary>The registry reports a recovery. This is newer than the failures that were counted here.</summary>
    public void Recovered(PoolEndpoint endpoint, TimeSpan now)
    {
        _failing.TryRemove(endpoint, out _);
        if (endpoint.IsEjected)
        {
            Return(endpoint, now);
        }

        StartSlowly(endpoint, now);
    }

    public void StartSlowly(PoolEndpoint endpoint, TimeSpan now)
    {
        if (options.SlowStart.Window > TimeSpan.Zero)
        {
            endpoint.Health.RampSince = now;
        }
    }

    private void Return(PoolEndpoint endpoint, TimeSpan now)
    {
        endpoint.Health.Return();
        StartSlowly(endpoint, now);
        ClientLog.Returned(log, endpoint);
    }

    private bool TryEject(IReadOnlyList<PoolEndpoint> all, PoolEndpoint endpoint, string reason, TimeSpan now)
    {
        // An endpoint that was removed meanwhile needs no ejection.
        if (endpoint.IsEjected || !all.Contains(endpoint))
        {
            return false;
        }

        var ejected = all.Count(one => one.IsEjected);
        var isFull = ejected >= Math.Max(1, all.Count * options.Outliers.MaxEjectionPercent / 100);
        if (
            isFull && all.FirstOrDefault(one => one.IsEjected && one.Health.IsBetterThan(endpoint.Health)) is { } better
        )
        {
            Return(better, now);
        }
        else if (all.Count < 2 || isFull)
        {
            // The only endpoint would be used even if it were ejected.
            endpoint.Health.IsKept = true;
            if (all.Count > 1 && !endpoint.Health.IsKeptLogged)
            {
                ClientLog.NotEjected(log, endpoint, reason, ejected, all.Count);
                endpoint.Health.IsKeptLogged = true;
            }

            return false;
        }

        endpoint.Health.Eject(now, options.Outliers);
        BalancingTelemetry.Ejected(service);
        ClientLog.Ejected(log, endpoint, endpoint.Health.EjectedUntil - now, reason);
        return true;
    }

    private bool Sweep(IReadOnlyList<PoolEndpoint> all, TimeSpan now)
    {
        var hasEjected = false;
        foreach (var (endpoint, rate) in SuccessRates.Outliers(all, options.Outliers))
        {
            var reason = $"{rate:P1} of its calls succeed, far fewer than those of the others";
            hasEjected |= TryEject(all, endpoint, reason, now);
        }

        foreach (var endpoint in all.Where(static one => !one.IsEjected))
        {
            endpoint.Health.Forgive();
        }

        return hasEjected;
    }
}
