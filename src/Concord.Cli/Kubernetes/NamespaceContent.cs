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
    /// <summary>
    /// An owner keeps its Secret while it names it, or may name it in wrong annotations. A Job does not, because it is
    /// soon deleted, and the Secret with it.
    /// </summary>
    public static ILookup<string, Workload> ClaimsOf(
        IReadOnlyList<Workload> workloads,
        IReadOnlyDictionary<string, StoredSecret> secrets,
        NamespaceGrant space
    )
    {
        var kept =
            from secret in secrets
            join owner in workloads on secret.Value.Owner equals owner.Uid
            where owner.Kind != WorkloadKind.Job && (owner.Options is null || owner.Options.Secret == secret.Key)
            select KeyValuePair.Create(secret.Key, owner);
        var asked =
            from one in workloads
            where one.Options is { Secret: not null } && space.Allows(one.Options.View)
            select KeyValuePair.Create(one.Options!.Secret!, one);
        return kept.Concat(asked).ToLookup(static claim => claim.Key, static claim => claim.Value);
    }

    public IEnumerable<Pod> PodsOf(Workload workload) =>
        Pods[workload.Uid].Concat(Pods[$"{workload.Kind.Name}/{workload.Name}"]);

    public Workload? OwnerOfSecret(Workload workload) =>
        workload.Options?.Secret is { } name ? Claims[name].FirstOrDefault() : null;
}
