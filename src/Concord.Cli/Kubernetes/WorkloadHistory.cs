using System.Net;
using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>Keeps <c>kubectl rollout undo</c> of one workload useful and safe.</summary>
internal sealed class WorkloadHistory(KubernetesApi api, NamespaceGrant space, WorkloadEvents events)
{
    private PodTemplate? _pruned;
    private bool _isForbidden;

    /// <summary>
    /// The withdrawn Secrets that can go. Pods keep theirs only if they may have to start again: no proven settings
    /// replace them, a StatefulSet may create them from the old revision, or Concord still calls their release stable.
    /// </summary>
    public static IEnumerable<string> Deletable(Workload workload, SyncState state, IEnumerable<Pod> pods)
    {
        var areReplaced = workload.Rolls && workload.Kind != WorkloadKind.StatefulSet && state.Target == state.Good;
        var stable = state.Wanted is { IsStaged: false } wanted ? wanted.Reference.Secret : null;
        var needed = pods.Select(static pod => pod.Secret).Where(name => !areReplaced || name == stable);
        return state.WithdrawnSecrets().Except(needed);
    }

    /// <summary>Without its Secret, a revision with an aborted or rejected release can start no pod.</summary>
    /// <param name="state">It has been written.</param>
    public async Task DeleteWithdrawnAsync(
        Workload workload,
        SyncState state,
        NamespaceContent seen,
        CancellationToken stop
    )
    {
        foreach (var name in Deletable(workload, state, seen.PodsOf(workload)))
        {
            // Whoever edits the annotation must not make the sync delete the Secret of another workload.
            if (seen.Secrets.GetValueOrDefault(name) is { } secret && secret.Owner == workload.Uid)
            {
                await api.DeleteAsync(space.PathOf($"secrets/{name}"), secret.Uid, stop);
            }
        }
    }

    /// <summary>
    /// Deletes the revisions that differ from the present one only in their settings. An undo to one of them would
    /// change nothing, because the sync refers to the present settings again.
    /// </summary>
    public async Task PruneAsync(Workload workload, CancellationToken stop)
    {
        if (workload is not { Rolls: true, IsRolledOut: true, Template: { } now } || now == _pruned || _isForbidden)
        {
            return;
        }

        var labels = JsonNode.Parse(now.Manifest)!["metadata"]?["labels"]?.AsObject() ?? [];
        var selector = Uri.EscapeDataString(string.Join(',', labels.Select(static one => $"{one.Key}={one.Value}")));
        var path = space.PathOf(workload.Kind.History!, "apps");
        try
        {
            await foreach (var page in api.PagesAsync($"{path}?labelSelector={selector}", stop))
            {
                foreach (var metadata in page.Items("items").Where(IsNeedless).Select(static one => one["metadata"]))
                {
                    await api.DeleteAsync($"{path}/{metadata.Text("name")}", metadata.Text("uid"), stop);
                }
            }
        }
        catch (KubernetesException error) when (error.Status == HttpStatusCode.Forbidden)
        {
            _isForbidden = true;
            events.Note(workload, $"Revisions with earlier settings stay. Update the sync's Role. {error.Message}");
        }

        _pruned = now;

        bool IsNeedless(JsonNode revision) =>
            revision["metadata"].Items("ownerReferences").Any(one => one.Text("uid") == workload.Uid)
            && revision["spec"].Number("replicas") + revision["status"].Number("replicas") == 0
            && PodTemplate.Of((revision["data"] ?? revision)["spec"]!["template"]!) is var old
            && old.Fingerprint != now.Fingerprint
            && old.HasManifestOf(now);
    }
}
