using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>What the sync keeps of a pod.</summary>
/// <param name="Owner">The uid of its workload, or behind a ReplicaSet its name: <c>Deployment/web</c>.</param>
/// <param name="Reason">
/// Why it is not ready. It has codes but no messages, which could quote secrets that Concord cannot recognise.
/// </param>
internal sealed record Pod(
    string Name,
    string Uid,
    string Owner,
    string Secret,
    bool IsReady,
    bool Crashes,
    string Reason
)
{
    private const string Silent = "its node does not report";

    public string[] Addresses { get; init; } = [];

    /// <summary>No kubelet runs it, so it says nothing about its settings.</summary>
    public bool LacksNode => Reason is "Unschedulable" or Silent;

    /// <summary>Null for a pod that is ending or was evicted, which says nothing about its settings.</summary>
    public static Pod? Of(JsonNode pod)
    {
        var (metadata, status) = (pod["metadata"]!, pod["status"]);
        if (metadata["deletionTimestamp"] is not null || status.Text("phase") is "Failed" or "Succeeded")
        {
            return null;
        }

        var container = status
            .Items("initContainerStatuses")
            .Concat(status.Items("containerStatuses"))
            .Where(static one => (bool?)one["ready"] != true)
            .MaxBy(IsCrashing);
        var end = container?["state"]?["terminated"] ?? container?["lastState"]?["terminated"];
        var condition = status.Items("conditions").FirstOrDefault(static one => one.Text("reason").Length > 0);
        var code = (string?)(container?["state"]?["waiting"] ?? condition)?["reason"] ?? status.Text("phase");
        code = end is null && code != "Unschedulable" && IsSilent(status) ? Silent : code;
        return new(
            metadata.Text("name"),
            metadata.Text("uid"),
            OwnerOf(metadata),
            SecretReference.Of(pod["spec"]!).Secret,
            ConditionOf(status, "Ready").Text("status") == "True",
            container is not null && IsCrashing(container),
            end is null
                ? code
                : $"{code}; container {container.Text("name")} exited with {end["exitCode"]} ({end["reason"]})"
        )
        {
            Addresses = [.. status.Items("podIPs").Select(static one => one.Text("ip"))],
        };
    }

    private static JsonNode? ConditionOf(JsonNode? status, string type) =>
        status.Items("conditions").FirstOrDefault(one => one.Text("type") == type);

    /// <summary>No kubelet has seen the pod, or the node controller has overruled the kubelet's last report.</summary>
    private static bool IsSilent(JsonNode? status) =>
        ConditionOf(status, "Ready") is not { } ready
        || (
            ready.Text("status") != "True"
            && ready.Text("reason") != "ReadinessGatesNotReady"
            && ConditionOf(status, "ContainersReady").Text("status") == "True"
        );

    /// <summary>A ReplicaSet has the name of its Deployment, and then the hash of its template.</summary>
    private static string OwnerOf(JsonNode metadata)
    {
        var owner = metadata.Items("ownerReferences").FirstOrDefault(static one => (bool?)one["controller"] == true);
        var (kind, name) = (owner.Text("kind"), owner.Text("name"));
        return kind == "ReplicaSet" ? $"Deployment/{name[..Math.Max(0, name.LastIndexOf('-'))]}" : owner.Text("uid");
    }

    /// <summary>One failed start is tolerated, since a sidecar or the network may not have been ready.</summary>
    private static bool IsCrashing(JsonNode container) =>
        container.Number("restartCount") > 0
        && (
            container["state"]?["terminated"] is not null
            || (container["state"]?["waiting"]).Text("reason") == "CrashLoopBackOff"
        );
}
