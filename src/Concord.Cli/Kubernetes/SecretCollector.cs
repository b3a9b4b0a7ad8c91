using System.Net;

namespace Concord.Cli.Kubernetes;

/// <summary>Deletes the sync's Secrets that nothing uses. Kubernetes deletes those of a deleted workload.</summary>
internal sealed class SecretCollector
{
    /// <summary>
    /// Owners come before what they create, so a reference that is passed on meanwhile is not missed. ReplicaSets and
    /// ControllerRevisions are the history of <c>kubectl rollout undo</c>.
    /// </summary>
    private static readonly (string Resource, string? Group, bool IsOptional)[] Users =
    [
        ("deployments", "apps", false),
        ("statefulsets", "apps", false),
        ("daemonsets", "apps", true),
        ("cronjobs", "batch", true),
        ("jobs", "batch", true),
        ("replicasets", "apps", false),
        ("controllerrevisions", "apps", false),
        ("pods", null, false),
    ];

    private int _isBusy;

    /// <summary>One namespace at a time, because the pages of many would add up in memory.</summary>
    /// <param name="workloads">Their present Secrets need no search.</param>
    /// <returns>False if another namespace is being collected.</returns>
    public async Task<bool> TryCollectAsync(
        SyncContext context,
        NamespaceGrant space,
        IReadOnlyDictionary<string, StoredSecret> secrets,
        IEnumerable<Workload> workloads,
        CancellationToken stop
    )
    {
        if (Interlocked.Exchange(ref _isBusy, 1) == 1)
        {
            return false;
        }

        try
        {
            var present = workloads.Select(static one => one.State.Target?.Secret ?? "");
            var doubtful = secrets.Keys.Where(SettingsSecret.IsName).Except(present).ToHashSet();
            await CollectAsync(context, space, secrets, doubtful, stop);
            return true;
        }
        finally
        {
            Volatile.Write(ref _isBusy, 0);
        }
    }

    private static async Task CollectAsync(
        SyncContext context,
        NamespaceGrant space,
        IReadOnlyDictionary<string, StoredSecret> secrets,
        HashSet<string> unused,
        CancellationToken stop
    )
    {
        try
        {
            foreach (var (resource, group, isOptional) in Users.TakeWhile(_ => unused.Count > 0))
            {
                try
                {
                    await foreach (var page in context.Api.PagesAsync(space.PathOf(resource, group), stop))
                    {
                        // Any mention counts, since a pod has many fields that can name a Secret.
                        var used = page.Items("items")
                            .SelectMany(static one => SettingsSecret.SuffixesIn(one.ToJsonString()))
                            .ToHashSet();
                        unused.RemoveWhere(name => used.Overlaps(SettingsSecret.SuffixesIn(name)));
                    }
                }
                catch (KubernetesException error) when (isOptional && error.Status == HttpStatusCode.Forbidden)
                {
                    // The sync does not serve this kind then, and its cache has said so.
                }
            }

            foreach (var name in unused)
            {
                await context.Api.DeleteAsync(space.PathOf($"secrets/{name}"), secrets[name].Uid, stop);
                context.Log.Note($"{space.Name}: Deleted the unused Secret {name}.");
            }
        }
        catch (KubernetesException error)
        {
            context.Log.Warn($"{space.Name}: Unused Secrets stay until the next collection. {error.Message}");
        }
    }
}
