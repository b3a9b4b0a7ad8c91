using System.Text.Json.Nodes;
using Concord.Client;

namespace Concord.Cli.Kubernetes;

/// <summary>The pods and the sync's Secrets at one moment of a monotonic clock.</summary>
internal sealed record NamespaceContent(
    ILookup<string, Pod> PodsBySecret,
    ILookup<string, Pod> PodsByOwner,
    IReadOnlyDictionary<string, string> Secrets,
    TimeSpan At
);

/// <summary>Follows one namespace, and lets each of its workloads take a step every second.</summary>
internal sealed class NamespaceSync(SyncContext context, NamespaceGrant space)
{
    /// <summary>The ServiceAccount as which a namespace without a mapping signs in.</summary>
    public const string Reader = "concord-reader";

    /// <summary>A release of shared settings must not flood the API server.</summary>
    private const int ParallelSteps = 4;

    private readonly ResourceCache<Workload> _deployments = new(
        context.Api,
        space.PathOf("deployments", "apps"),
        static one => Workload.Of(Workload.Deployment, one)
    );
    private readonly ResourceCache<Workload> _sets = new(
        context.Api,
        space.PathOf("statefulsets", "apps"),
        static one => Workload.Of(Workload.StatefulSet, one)
    );
    private readonly ResourceCache<Pod> _pods = new(context.Api, space.PathOf("pods"), Pod.Of);
    private readonly ResourceCache<string> _secrets = new(
        context.Api,
        space.PathOf($"secrets?labelSelector={SettingsSecret.Selector}"),
        static one => one["metadata"].Text("uid")
    );
    private readonly Dictionary<string, WorkloadSync> _syncs = [];

    /// <summary>The tasks run until they are cancelled.</summary>
    public Task[] Start(CancellationToken stop) =>
        [
            _deployments.FollowAsync(context.Log.Warn, context.Time, stop),
            _sets.FollowAsync(context.Log.Warn, context.Time, stop),
            _pods.FollowAsync(context.Log.Warn, context.Time, stop),
            _secrets.FollowAsync(context.Log.Warn, context.Time, stop),
            RunAsync(stop),
        ];

    private async Task RunAsync(CancellationToken stop)
    {
        var own = space.Mapped is null ? ConcordCredentials.FromIssuer(() => RequestTokenAsync(stop)) : null;
        await using var client = context.Call.Connect(context.Call.Endpoints, credentials: own);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ParallelSteps, CancellationToken = stop };
        var (start, collectedAt) = (context.Time.GetTimestamp(), TimeSpan.Zero);
        while (true)
        {
            await context.TickAsync(stop);
            // Subscriptions come first, so that canaries are back soon after a failover.
            var workloads = await SubscribeAsync(client);
            if (workloads is null || _pods.Items is not { } pods || _secrets.Items is not { } secrets)
            {
                foreach (var sync in _syncs.Values)
                {
                    sync.ResetTimers();
                }

                continue;
            }

            var seen = new NamespaceContent(
                pods.Values.ToLookup(static pod => pod.Secret),
                pods.Values.ToLookup(static pod => pod.Owner),
                secrets,
                context.Time.GetElapsedTime(start)
            );
            await Parallel.ForEachAsync(workloads, parallel, (one, end) => _syncs[one.Uid].StepAsync(one, seen, end));

            // No step runs meanwhile, so none can begin to use a Secret that is about to be deleted.
            if (seen.At - collectedAt >= context.CollectInterval)
            {
                collectedAt = seen.At;
                await SecretCollector.CollectAsync(context, space, secrets, stop);
            }
        }
    }

    /// <returns>The workloads. Null while they are unknown.</returns>
    private async Task<List<Workload>?> SubscribeAsync(ConcordClient client)
    {
        if (_deployments.Items is not { } deployments || _sets.Items is not { } sets)
        {
            return null;
        }

        List<Workload> workloads = [.. deployments.Values, .. sets.Values];
        foreach (var uid in _syncs.Keys.Except(workloads.Select(static one => one.Uid)).ToList())
        {
            await _syncs[uid].DisposeAsync();
            _syncs.Remove(uid);
        }

        foreach (var workload in workloads)
        {
            if (!_syncs.TryGetValue(workload.Uid, out var sync))
            {
                _syncs.Add(workload.Uid, sync = new(context, space, client));
            }

            await sync.SubscribeAsync(workload);
        }

        return workloads;
    }

    private async Task<string> RequestTokenAsync(CancellationToken stop)
    {
        var request = JsonNode.Parse("""{ "spec": { "audiences": ["concord"], "expirationSeconds": 3600 } }""");
        try
        {
            var path = space.PathOf($"serviceaccounts/{Reader}/token");
            return (await context.Api.SendAsync(HttpMethod.Post, path, request, stop))["status"].Text("token");
        }
        catch (KubernetesException error)
        {
            var message = $"The ServiceAccount {space.Name}/{Reader} gets no token. {error.Message}";
            throw new ConcordUnavailableException(message, error) { NothingSent = true };
        }
    }
}
