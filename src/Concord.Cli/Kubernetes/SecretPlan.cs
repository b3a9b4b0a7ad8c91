namespace Concord.Cli.Kubernetes;

/// <summary>What the fixed Secret of a workload should hold.</summary>
/// <param name="KeyList">The keys to take from the source, as in <see cref="StoredSecret"/>.</param>
internal sealed record FixedContent(SecretReference Source, string KeyList, string Stamp = "");

/// <summary>
/// How the fixed Secret and the release references together give new pods exactly the target, while old pods keep what
/// they have. It is pure.
/// </summary>
/// <param name="Fixed">Null leaves the fixed Secret as it is. It must be written before the release references.</param>
/// <param name="References">Null leaves the template as it is.</param>
internal sealed record SecretPlan(FixedContent? Fixed, SecretReference? References)
{
    /// <summary>The version that a template without release references has through the fixed Secret.</summary>
    public static SecretReference ThroughFixedSecret(
        Workload workload,
        IReadOnlyDictionary<string, StoredSecret> secrets
    )
    {
        if (
            workload is not { NamesSecret: true, Options.Secret: { } name }
            || secrets.GetValueOrDefault(name) is not { Stamp: "" } stored
            || stored.Owner != workload.Uid
            || secrets.GetValueOrDefault(stored.Source) is not { } source
        )
        {
            return SecretReference.None;
        }

        return stored.KeyList == source.KeyList ? new(stored.Source) : SecretReference.None;
    }

    /// <summary>Whether the workload's fixed Secret has all of this version, whose Secret must exist.</summary>
    public static bool Holds(
        Workload workload,
        SecretReference version,
        IReadOnlyDictionary<string, StoredSecret> secrets
    ) =>
        secrets.GetValueOrDefault(workload.Options!.Secret!) is { } stored
        && (stored.Owner, stored.Source) == (workload.Uid, version.Secret)
        && stored.KeyList == KeyListOf(workload, version, secrets);

    /// <param name="state">The Secret of its target must exist.</param>
    /// <param name="pods">As Kubernetes has them: one without release references has no <see
    /// cref="Pod.Secret"/>.</param>
    /// <param name="ownsSecret">Whether the workload writes a fixed Secret.</param>
    public static SecretPlan Of(
        Workload workload,
        SyncState state,
        IReadOnlyList<Pod> pods,
        IReadOnlyDictionary<string, StoredSecret> secrets,
        bool ownsSecret
    )
    {
        var target = state.Target!;
        var references = workload.Reference == target ? null : target;
        var stored = secrets.GetValueOrDefault(workload.Options!.Secret ?? "");
        var hasPodsWithoutReferences =
            workload.NamesSecret && pods.Any(static pod => pod is { IsReady: true, Secret: "" });
        var isFresh = stored is null && !hasPodsWithoutReferences;
        if (workload.Options.IsInPlaceFor(target))
        {
            if (Holds(workload, target, secrets))
            {
                return new(null, references);
            }

            // The marker needs the new stamp, which the watch brings for the next step.
            var stamp = isFresh ? "" : stored?.ResourceVersion ?? "0";
            return new(ownsSecret ? new(target, KeyListOf(workload, target, secrets), stamp) : null, null);
        }

        if (!ownsSecret || StableOf(workload, state) is not { } stable || !secrets.ContainsKey(stable.Secret))
        {
            return new(null, references);
        }

        var all = KeyListOf(workload, stable, secrets);
        // A release reference cannot unset a variable, so a key that the target removes must leave the fixed Secret.
        var keys =
            stable == target || stable.File is not null
                ? all
                : StoredSecret.ListOf(secrets[stable.Secret].Keys().Intersect(secrets[target.Secret].Keys()));
        var isSameSource = stored?.Source == stable.Secret && stored.Owner == workload.Uid && stored.Stamp == "";
        if (workload.Template!.Referenced == SecretReference.None && !isSameSource && !isFresh)
        {
            // Other values in the fixed Secret would replace no pod.
            return new(null, target);
        }

        if (
            keys != all
            && stored?.KeyList == all
            && hasPodsWithoutReferences
            && workload.Rolls
            && !pods.Any(IsCrashing)
        )
        {
            // Pods without release references would lose the key at their next restart, so they are replaced first.
            return new(null, workload.Template.Referenced == stable ? null : stable);
        }

        var content = isSameSource && stored!.KeyList == keys ? null : new FixedContent(stable, keys);
        // New pods start with a fresh Secret, and after a rejection the old ones stay. Neither needs release
        // references.
        var needsNoReferences =
            workload.NamesSecret && stable == target && (isFresh || (hasPodsWithoutReferences && state.Good == target));
        if (references is null || !needsNoReferences)
        {
            return new(content, references);
        }

        return new(content, workload.Template.Referenced == SecretReference.None ? null : SecretReference.None);

        static bool IsCrashing(Pod pod) => pod.Crashes;
    }

    private static string KeyListOf(
        Workload workload,
        SecretReference version,
        IReadOnlyDictionary<string, StoredSecret> secrets
    ) => workload.Options!.FileName ?? secrets[version.Secret].KeyList;

    /// <summary>Never a staged release, and a new one only when the workload has applied it or cannot try it.</summary>
    private static SecretReference? StableOf(Workload workload, SyncState state)
    {
        var good = state.Good is { Secret: not "" } && state.Good.File == workload.Options!.File ? state.Good : null;
        var isStable = state.Wanted is { IsStaged: false } && state.Target == state.Wanted.Reference;
        var wanted = isStable && state.Target!.File == workload.Options!.File ? state.Target : null;
        return workload.Rolls ? good ?? wanted : wanted ?? good;
    }
}
