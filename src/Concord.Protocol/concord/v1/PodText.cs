namespace Concord.Protocol.V1;

/// <summary>The same words for gates, the command and the console.</summary>
public static class PodText
{
    /// <summary>Such as "2 of 3 pods".</summary>
    public static string Of(int ready, int wanted) => $"{ready} of {wanted} {(wanted == 1 ? "pod" : "pods")}";

    /// <summary>Empty for a process, and for a workload that is absent or has rejected its newest settings.</summary>
    public static string Of(ListInstancesResponse.Types.Entry? entry) =>
        entry is { Pods: { } pods, Presence: ListInstancesResponse.Types.Presence.Connected }
        && entry.RejectedRelease != entry.SentRelease
            ? Of(pods.Ready, pods.Wanted)
            : "";
}
