using System.Globalization;
using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>Tells what happens to one workload.</summary>
internal sealed class WorkloadEvents(SyncContext context, NamespaceGrant space)
{
    private string? _warning;

    public void Note(Workload workload, string text) => context.Log.Note($"{NameOf(workload)}: {text}");

    /// <summary>Each new problem is also an Event, because the workload's team may not see this log.</summary>
    public async Task WarnAsync(Workload workload, string? text, CancellationToken stop)
    {
        (var last, _warning) = (_warning, text);
        if (text is null || text == last)
        {
            return;
        }

        context.Log.Warn($"{NameOf(workload)}: {text}");
        await RecordAsync(workload, "Warning", "SettingsNotSynced", text, stop);
    }

    /// <summary>It may be meant, but Concord calls such a release applied although the pods lack a part.</summary>
    public Task NoteHiddenAsync(Workload workload, string names, CancellationToken stop)
    {
        var text = $"Own env entries hide these settings: {names}.";
        Note(workload, text);
        return RecordAsync(workload, "Normal", "SettingsHidden", text, stop);
    }

    private async Task RecordAsync(Workload workload, string type, string reason, string text, CancellationToken stop)
    {
        var subject = workload.ToObjectReference();
        subject["namespace"] = space.Name;
        var now = context.Time.GetUtcNow().ToString("O", CultureInfo.InvariantCulture);
        var entry = new JsonObject
        {
            ["metadata"] = new JsonObject { ["generateName"] = "concord-sync-" },
            ["involvedObject"] = subject,
            ["source"] = new JsonObject { ["component"] = "concord-sync" },
            ["type"] = type,
            ["reason"] = reason,
            ["message"] = text,
            ["firstTimestamp"] = now,
            ["lastTimestamp"] = now,
        };
        try
        {
            await context.Api.SendAsync(HttpMethod.Post, space.PathOf("events"), entry, stop);
        }
        catch (KubernetesException error)
        {
            context.Log.Warn($"{NameOf(workload)}: The Event is not recorded. {error.Message}");
        }
    }

    private string NameOf(Workload workload) => $"{space.Name}/{workload.Path}";
}
