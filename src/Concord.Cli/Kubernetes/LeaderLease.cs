using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>Elects one replica with a Lease of Kubernetes, which also works while Concord is down.</summary>
internal sealed class LeaderLease(SyncContext context, string space, string name)
{
    /// <summary>A successor must have subscribed before the gate 'connected' fails, after 15 seconds.</summary>
    private const int DurationSeconds = 7;

    /// <summary>
    /// A leader that cannot reach Kubernetes cannot write either. It stays subscribed this long, so that a restart of
    /// the API server aborts no rollout.
    /// </summary>
    private static readonly TimeSpan OutageTime = TimeSpan.FromMinutes(1);

    private readonly string _leases = KubernetesApi.PathOf(space, "leases", "coordination.k8s.io");
    private readonly string _identity = $"{Environment.MachineName}-{Guid.NewGuid():N}";
    private (string Version, long At) _seen;
    private long? _renewedAt;
    private string? _problem;

    public async Task AcquireAsync(CancellationToken stop)
    {
        // The first call is not repeated, so a wrong address or a missing right ends the command.
        var isLeader = _seen.Version is null && await TryClaimAsync(stop);
        if (!isLeader)
        {
            context.Log.Note($"Waiting for the lease {space}/{name}.");
        }

        while (!isLeader)
        {
            await context.TickAsync(stop);
            isLeader = await IsLeaderAsync(stop);
        }
    }

    /// <summary>Returns when the lease is lost.</summary>
    public async Task KeepAsync(CancellationToken stop)
    {
        do
        {
            await context.TickAsync(stop);
        } while (await IsLeaderAsync(stop));
    }

    public async Task ReleaseAsync()
    {
        try
        {
            if (await ReadAsync(CancellationToken.None) is { } lease && HolderOf(lease) == _identity)
            {
                lease["spec"] = new JsonObject();
                await context.Api.SendAsync(HttpMethod.Put, $"{_leases}/{name}", lease, CancellationToken.None);
            }
        }
        catch (KubernetesException error)
        {
            context.Log.Warn($"The lease is not released, and has to expire. {error.Message}");
        }
    }

    private static string HolderOf(JsonNode lease) => lease["spec"].Text("holderIdentity");

    private async Task<bool> IsLeaderAsync(CancellationToken stop)
    {
        try
        {
            (var isLeader, _problem) = (await TryClaimAsync(stop), null);
            return isLeader;
        }
        catch (KubernetesException error)
        {
            context.Health.ReportLease(isReached: false);
            if (_problem != error.Message)
            {
                context.Log.Warn(_problem = error.Message);
            }

            // The leader may be cut off too, so it gets the whole duration after the outage.
            _seen.Version = "";
            return _renewedAt is { } at && context.Time.GetElapsedTime(at) < OutageTime;
        }
    }

    /// <summary>A lease has expired if it has not changed for its duration. So clocks need not agree.</summary>
    private async Task<bool> TryClaimAsync(CancellationToken stop)
    {
        var lease = await ReadAsync(stop) ?? new JsonObject { ["metadata"] = new JsonObject { ["name"] = name } };
        var (version, holder) = (lease["metadata"].Text("resourceVersion"), HolderOf(lease));
        _seen = version == _seen.Version ? _seen : (version, context.Time.GetTimestamp());
        if (holder.Length > 0 && holder != _identity)
        {
            _renewedAt = null;
            if (context.Time.GetElapsedTime(_seen.At).TotalSeconds < DurationSeconds)
            {
                context.Health.ReportLease(isReached: true);
                return false;
            }
        }

        lease["spec"] = new JsonObject
        {
            ["holderIdentity"] = _identity,
            ["leaseDurationSeconds"] = DurationSeconds,
            ["renewTime"] = context
                .Time.GetUtcNow()
                .ToString("yyyy-MM-ddTHH:mm:ss.ffffffZ", CultureInfo.InvariantCulture),
        };
        try
        {
            var (method, path) =
                version.Length == 0 ? (HttpMethod.Post, _leases) : (HttpMethod.Put, $"{_leases}/{name}");
            await context.Api.SendAsync(method, path, lease, stop);
            _renewedAt = context.Time.GetTimestamp();
        }
        catch (KubernetesException error) when (error.Status == HttpStatusCode.Conflict)
        {
            _renewedAt = null;
        }

        context.Health.ReportLease(isReached: true);
        return _renewedAt is not null;
    }

    private async Task<JsonNode?> ReadAsync(CancellationToken stop)
    {
        try
        {
            return await context.Api.SendAsync(HttpMethod.Get, $"{_leases}/{name}", null, stop);
        }
        catch (KubernetesException error) when (error.Status == HttpStatusCode.NotFound)
        {
            return null;
        }
    }
}
