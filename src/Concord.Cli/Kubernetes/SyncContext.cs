using Concord.Cli.Sidecar;

namespace Concord.Cli.Kubernetes;

/// <summary>What the parts of a running <see cref="SyncKubernetesCommand"/> share.</summary>
internal sealed record SyncContext(
    Invocation Call,
    KubernetesApi Api,
    SidecarLog Log,
    string? Cluster,
    TimeSpan StartTime,
    TimeSpan CollectInterval,
    TimeProvider Time
)
{
    /// <summary>Namespace loops and workloads report here. Its methods say when.</summary>
    public SyncHealth Health { get; } = new(Time);

    public SecretCollector Collector { get; } = new();

    public Task TickAsync(CancellationToken stop) => Task.Delay(TimeSpan.FromSeconds(1), Time, stop);
}
