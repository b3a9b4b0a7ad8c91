using static Concord.Protocol.V1.Impact;

namespace Concord.Client.Configs;

/// <summary>What a change does to the running fleet. A caller who may not see names gets the counts.</summary>
public sealed record ChangeImpact
{
    /// <summary>The connected instances whose settings change.</summary>
    public int Instances { get; init; }

    public IReadOnlyList<LockOut> LockOuts { get; init; } = [];

    /// <summary>The instances that use a changed key only after a restart.</summary>
    public int RestartInstances { get; init; }

    public IReadOnlyList<RestartKey> RestartKeys { get; init; } = [];

    /// <summary>Further keys need a restart. They are too many, or hidden from the caller.</summary>
    public bool MoreRestartKeys { get; init; }

    /// <summary>The instances that have not reported how they read a changed key.</summary>
    public int UnknownUsage { get; init; }

    /// <summary>The programs under <c>concord run --restart</c> that restart, by their hosts.</summary>
    public required ImpactTally Programs { get; init; }

    /// <summary>Those of the programs whose restarts the leader paces.</summary>
    public int PacedPrograms { get; init; }

    /// <summary>The Kubernetes workloads whose pods are replaced.</summary>
    public required ImpactTally Workloads { get; init; }

    public required ImpactTally FlagsOn { get; init; }

    /// <summary>Some of <see cref="FlagsOn"/>, which an earlier release has turned off.</summary>
    public IReadOnlyList<KilledFlag> KilledFlags { get; init; } = [];

    /// <summary>The keys that get an older secret, or lose theirs in a rollback.</summary>
    public required ImpactTally RestoredSecrets { get; init; }

    /// <summary>The secrets that a rollback or revert leaves as they are.</summary>
    public ImpactTally KeptSecrets { get; init; } = new(0, []);

    /// <summary>The flags that a rollback or revert leaves off.</summary>
    public ImpactTally KeptFlags { get; init; } = new(0, []);

    /// <summary>The instances and mirrors that get other values because a configuration is deleted.</summary>
    public ImpactTally DeletedFor { get; init; } = new(0, []);

    /// <summary>The mirrors that would no longer be updated.</summary>
    public ImpactTally StoppedMirrors { get; init; } = new(0, []);

    /// <summary>The instances that were asked, and would accept the new settings.</summary>
    public ImpactTally Accepted { get; init; } = new(0, []);

    /// <summary>The instances that were asked, and would reject the new settings.</summary>
    public ImpactTally Rejected { get; init; } = new(0, []);

    /// <summary>The reasons of the first ten of <see cref="Rejected"/>.</summary>
    public IReadOnlyList<ImpactRejection> Rejections { get; init; } = [];

    /// <summary>Asked instances that reject their present settings for the same reason. They refuse nothing.</summary>
    public ImpactTally AlreadyRejecting { get; init; } = new(0, []);

    /// <summary>The instances for which nobody has answered: they cannot be asked, or were silent.</summary>
    public ImpactTally NotAsked { get; init; } = new(0, []);

    /// <summary>For a plan or a review: what publishing it needs in <see cref="PublishOptions.Confirm"/>.</summary>
    public IReadOnlyList<string> Unconfirmed { get; init; } = [];

    /// <summary>The instances that a rollout cannot choose.</summary>
    public required ImpactTally WithoutCanary { get; init; }

    /// <summary>The instances that follow a fixed release, and so do not get the change.</summary>
    public required ImpactTally Pinned { get; init; }

    /// <summary>Members that did not answer. Their instances are missing.</summary>
    public IReadOnlyList<string> Silent { get; init; } = [];

    /// <summary>A member is silent, or a view could not be examined.</summary>
    public bool Incomplete { get; init; }

    /// <summary>The impact in words. The warnings of the result include the warnings among them.</summary>
    public IReadOnlyList<ImpactLine> Lines { get; init; } = [];

    internal static ChangeImpact? From(Protocol.V1.Impact? impact) =>
        impact is null
            ? null
            : new()
            {
                Instances = impact.Instances,
                LockOuts = [.. impact.LockOuts.Select(From)],
                RestartInstances = impact.RestartInstances,
                RestartKeys = [.. impact.RestartKeys.Select(static one => new RestartKey(one.Key, one.Instances))],
                MoreRestartKeys = impact.MoreRestartKeys,
                UnknownUsage = impact.UnknownUsage,
                Programs = From(impact.Programs),
                PacedPrograms = impact.PacedPrograms,
                Workloads = From(impact.Workloads),
                FlagsOn = From(impact.FlagsOn),
                KilledFlags = [.. impact.KilledFlags.Select(static one => new KilledFlag(one.Name, one.Release))],
                RestoredSecrets = From(impact.RestoredSecrets),
                KeptSecrets = From(impact.KeptSecrets),
                KeptFlags = From(impact.KeptFlags),
                DeletedFor = From(impact.DeletedFor),
                StoppedMirrors = From(impact.StoppedMirrors),
                Accepted = From(impact.Accepted),
                Rejected = From(impact.Rejected),
                Rejections =
                [
                    .. impact.Rejections.Select(static one => new ImpactRejection(one.Scope, one.Instance, one.Reason)),
                ],
                AlreadyRejecting = From(impact.AlreadyRejecting),
                NotAsked = From(impact.NotAsked),
                Unconfirmed = [.. impact.Unconfirmed],
                WithoutCanary = From(impact.WithoutCanary),
                Pinned = From(impact.Pinned),
                Silent = [.. impact.Silent],
                Incomplete = impact.Incomplete,
                Lines =
                [
                    .. impact.Lines.Select(static one => new ImpactLine(one.Kind, one.IsWarning, one.Text, one.Remedy)),
                ],
            };

    private static ImpactTally From(Types.Tally? tally) => new(tally?.Count ?? 0, [.. tally?.Names ?? []]);

    private static LockOut From(Types.LockOut one) =>
        new(
            [.. one.Missing.Select(static grant => new MissingGrant(grant.Right, grant.Scope, grant.IsImported))],
            one.IsNew,
            From(one.Instances),
            From(one.Users),
            From(one.Roles),
            From(one.Applications)
        );
}

/// <summary>A count, and the first of the names that the caller may see.</summary>
public sealed record ImpactTally(int Count, IReadOnlyList<string> Names);

/// <summary>Those who lack the same rights for their views.</summary>
/// <param name="IsNew">False if they are locked out already.</param>
/// <param name="Roles">The roles of services, whether or not an instance is connected.</param>
public sealed record LockOut(
    IReadOnlyList<MissingGrant> Missing,
    bool IsNew,
    ImpactTally Instances,
    ImpactTally Users,
    ImpactTally Roles,
    ImpactTally Applications
);

/// <summary>A right that a subscriber lacks.</summary>
/// <param name="Scope">APP/ENV. Empty if the caller may not know it.</param>
/// <param name="IsImported">The scope is imported, so its owner can share it.</param>
public sealed record MissingGrant(string Right, string Scope, bool IsImported);

/// <summary>Why an instance would reject the new settings.</summary>
/// <param name="Scope">APP/ENV. It and the instance are empty if the caller may not know them.</param>
/// <param name="Reason">Without secrets. Empty if the caller may not read the settings.</param>
public sealed record ImpactRejection(string Scope, string Instance, string Reason);

/// <summary>A changed key, and the instances that read it only at their start.</summary>
public sealed record RestartKey(string Key, int Instances);

/// <summary>A flag, and the release that has turned it off. The name is empty if the caller may not know it.</summary>
public sealed record KilledFlag(string Name, long Release);

/// <summary>One part of an impact, for people.</summary>
/// <param name="Kind">
/// reach, rejected, answers, lock-out, delete, pinned, restart, flags, secrets, kept, canaries, as-written, reread
/// or incomplete.
/// </param>
/// <param name="Remedy">Empty if there is none.</param>
public sealed record ImpactLine(string Kind, bool IsWarning, string Text, string Remedy);
