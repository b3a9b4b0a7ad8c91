namespace Concord.Cli.Kubernetes;

/// <summary>The pods and the sync's Secrets at one moment of a monotonic clock.</summary>
/// <param name="Pods">By <see cref="Pod.Owner"/>.</param>
/// <param name="Claims">The workloads that ask for each fixed Secret. The first one owns it.</param>
internal sealed record NamespaceContent(
    ILookup<string, Pod> Pods,
    IReadOnlyDictionary<string, StoredSecret> Secrets,
    ILookup<string, Workload> Claims,
    TimeSpan At
)
{
    public IEnumerable<Pod> PodsOf(Workload workload) => Pods[$"{workload.Kind.Name}/{workload.Name}"];

    public Workload? OwnerOfSecret(Workload workload) =>
        workload.Options?.Secret is { } name ? Claims[name].FirstOrDefault() : null;
}
