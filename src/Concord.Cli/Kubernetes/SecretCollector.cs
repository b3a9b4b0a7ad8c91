namespace Concord.Cli.Kubernetes;

/// <summary>Deletes the sync's Secrets that nothing uses. Kubernetes deletes those of a deleted workload.</summary>
internal static class SecretCollector
{
    /// <summary>
    /// Owners come before what they create, so a reference that is passed on meanwhile is not missed. ReplicaSets and
    /// ControllerRevisions are the history of <c>kubectl rollout undo</c>.
    /// </summary>
    private static readonly string[] Users =
    [
        "deployments",
        "statefulsets",
        "replicasets",
        "controllerrevisions",
        "pods",
    ];

    /// <param name="secrets">Their uids, by name.</param>
    public static async Task CollectAsync(
        SyncContext context,
        NamespaceGrant space,
        IReadOnlyDictionary<string, string> secrets,
        CancellationToken stop
    )
    {
        var unused = secrets.Keys.Where(SettingsSecret.IsName).ToHashSet();
        try
        {
            foreach (var kind in Users.TakeWhile(_ => unused.Count > 0))
            {
                await foreach (
                    var page in context.Api.PagesAsync(space.PathOf(kind, kind == "pods" ? null : "apps"), stop)
                )
                {
                    // Any mention counts, since a pod has many fields that can name a Secret.
                    var used = page.Items("items")
                        .SelectMany(static one => SettingsSecret.SuffixesIn(one.ToJsonString()))
                        .ToHashSet();
                    unused.RemoveWhere(name => used.Overlaps(SettingsSecret.SuffixesIn(name)));
                }
            }

            foreach (var name in unused)
            {
                await context.Api.DeleteAsync(space.PathOf($"secrets/{name}"), secrets[name], stop);
                context.Log.Note($"{space.Name}: Deleted the unused Secret {name}.");
            }
        }
        catch (KubernetesException error)
        {
            context.Log.Warn($"{space.Name}: Unused Secrets stay until the next collection. {error.Message}");
        }
    }
}
