using System.Text.Json.Serialization;
using Concord.Protocol.V1;

namespace Concord.Configuration.Delivery;

public sealed record WorkloadPod(string Name, IReadOnlyList<string> Addresses, bool IsReady);

/// <summary>The pods of a Kubernetes workload that have its newest settings, as in <see cref="Pods"/>.</summary>
public sealed record WorkloadPods(int Ready, int Wanted, IReadOnlyList<WorkloadPod> Listed)
{
    /// <summary>The objects of a pod, without their texts.</summary>
    private const int PodBytes = 192;

    /// <summary>The names and addresses by which the registry and Prometheus know the pods.</summary>
    [JsonIgnore]
    public IEnumerable<string> Hosts => Listed.SelectMany(static pod => pod.Addresses.Prepend(pod.Name));

    [JsonIgnore]
    public long Bytes => (PodBytes * Listed.Count) + (sizeof(char) * Hosts.Sum(static host => (long)host.Length));

    /// <summary>Keeps what is within <see cref="PodLimits"/>. A cut name could match another pod.</summary>
    public static WorkloadPods From(Pods pods)
    {
        var listed =
            from pod in pods.Listed.Take(PodLimits.Listed)
            where Fits(pod.Name)
            select new WorkloadPod(pod.Name, [.. pod.Addresses.Where(Fits).Take(PodLimits.Addresses)], pod.Ready);
        var wanted = Math.Clamp(pods.Wanted, 0, PodLimits.Counted);
        return new(Math.Clamp(pods.Ready, 0, wanted), wanted, [.. listed]);

        static bool Fits(string text) => text.Length is > 0 and <= PodLimits.Characters;
    }

    public Pods ToMessage() =>
        new()
        {
            Ready = Ready,
            Wanted = Wanted,
            Listed =
            {
                Listed.Select(static pod => new Pods.Types.Pod
                {
                    Name = pod.Name,
                    Addresses = { pod.Addresses },
                    Ready = pod.IsReady,
                }),
            },
        };
}
