using System.Text.Json.Nodes;
using Concord.Client;

namespace Concord.Cli.Kubernetes;

/// <summary>Follows one namespace, and lets each of its workloads take a step every second.</summary>
internal sealed class NamespaceSync(SyncContext context, NamespaceGrant space)
{
    /// <summary>The ServiceAccount as which a namespace without a mapping signs in.</summary>
    public const string Reader = "concord-reader";

    /// <summary>A release of shared settings must not flood the API server.</summary>
    private const int ParallelSteps = 4;

    private readonly ResourceCache<Workload>[] _workloads = Array.ConvertAll(
        WorkloadKind.All,
        kind => new ResourceCache<Workload>(
            context.Api,
            space.PathOf(kind.Resource, kind.Group),
            one => Workload.Of(kind, one),
            kind.IsOptional
        )
    );
    private readonly ResourceCache<Pod> _pods = new(context.Api, space.PathOf("pods"), Pod.Of);
    private readonly ResourceCache<StoredSecret> _secrets = new(
        context.Api,
        space.PathOf($"secrets?labelSelector={SettingsSecret.Selector}"),
        StoredSecret.Of
    );
    private readonly Dictionary<string, WorkloadSync> _syncs = [];

    /// <summary>The tasks run until they are cancelled.</summary>
    public Task[] Start(CancellationToken stop) =>
        [
            .. _workloads.Select(cache => cache.FollowAsync(context.Log.Warn, context.Time, stop)),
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
            context.Health.Beat(space.Name);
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
                pods.Values.ToLookup(static pod => pod.Owner),
                secrets,
                NamespaceContent.ClaimsOf(workloads, secrets, space),
                context.Time.GetElapsedTime(start)
            );
            await Parallel.ForEachAsync(workloads, parallel, (one, end) => _syncs[one.Uid].StepAsync(one, seen, end));

            // No step runs meanwhile, so none can begin to use a Secret that is about to be deleted.
            if (
                seen.At - collectedAt >= context.CollectInterval
                && await context.Collector.TryCollectAsync(context, space, secrets, workloads, stop)
            )
            {
                collectedAt = seen.At;
            }
        }
    }

    /// <returns>The workloads. Null while they are unknown.</returns>
    private async Task<List<Workload>?> SubscribeAsync(ConcordClient client)
    {
        List<Workload> workloads = [];
        foreach (var cache in _workloads)
        {
            if (cache.Items is not { } items)
            {
                return null;
            }

            workloads.AddRange(items.Values.OrderBy(static one => one.Name, StringComparer.Ordinal));
        }

        foreach (var uid in _syncs.Keys.Except(workloads.Select(static one => one.Uid)).ToList())
        {
            await _syncs[uid].DisposeAsync();
            _syncs.Remove(uid);
            context.Health.Forget(uid);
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
