using Concord.Configuration.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>Puts an impact into words, for warnings, the command, the console and chats.</summary>
internal static class ImpactText
{
    private const int NamesShown = 5;

    /// <summary>The impact with its lines. The request decides only on remedies, and on what is a warning.</summary>
    public static ChangeImpact Describe(ChangeImpact impact, ChangeContext context) =>
        impact with
        {
            Lines =
            [
                .. Reach(impact),
                .. impact.LockOuts.Select(Line),
                .. Mirrors(impact),
                .. Deleted(impact),
                .. Excluded(impact, context),
                .. Vacant(impact),
                .. Restarts(impact, context.Request),
                .. Restored(impact, context.Change),
                .. Kept(impact),
                .. Gaps(impact),
            ],
        };

    /// <summary>The lines that describe a lock-out or a deletion.</summary>
    public static IEnumerable<ImpactLine> OfHarm(ChangeImpact impact, string word) =>
        word == Harms.Delete
            ? Deleted(impact)
            : Mirrors(impact).Concat(impact.LockOuts.Where(static one => one.IsNew).Select(Line));

    private static IEnumerable<ImpactLine> Reach(ChangeImpact impact) =>
        impact.Instances == 0 ? [] : [new("reach", false, $"The change reaches {Connected(impact.Instances)}.")];

    private static ImpactLine Line(LockOut lockOut)
    {
        var (instances, users, roles) = (lockOut.Instances, lockOut.Users, lockOut.Roles);
        var owner = users.Names.Count == 0 ? "applications that you cannot see" : Named(users, "user");
        string[] subjects =
        [
            instances.Count == 0 ? "" : $"{Connected(instances.Count)} of {owner}",
            roles.Count == 0 ? ""
            : roles.Names.Count == 0 ? $"{Counted(roles.Count, "role")} of services"
            : $"services with {Named(roles, "role")}",
        ];
        var who = string.Join(", and ", subjects.Where(static one => one.Length > 0));
        var what = string.Join(" and ", lockOut.Missing.Select(Target).DefaultIfEmpty("further settings"));
        var text = lockOut.IsNew
            ? $"Lock-out: {who} may not read {what}. They will get no new settings, and cannot start."
            : $"Locked out already: {who} may not read {what}. They cannot get this change{Listed(instances)}.";
        return new(Harms.LockOut, true, text, Remedy(lockOut));

        static string Target(MissingGrant missing) =>
            (missing.Right == ConfigurationRight.ReadSecrets.Name ? "the secrets of " : "")
            + Known(missing.Scope, "another application");
    }

    private static string Remedy(LockOut lockOut)
    {
        var role = lockOut.Roles is { Count: 1, Names: [var only] } ? only : "ROLE";
        var importer = lockOut.Applications is { Count: 1, Names: [var name] } ? name : "PATTERN";
        var grants = (
            from one in lockOut.Missing
            let command = $"concord role grant-config {role} {one.Right} {Known(one.Scope, "APP/ENV")}"
            select $"'{command}'"
        ).ToList();
        if (grants.Count == 0 || !lockOut.Missing.All(static one => one.IsImported))
        {
            return grants.Count == 0 ? "" : $"Grant the right: {string.Join(", ", grants)}.";
        }

        var shares =
            from one in lockOut.Missing
            let shared = Known(one.Scope.Split('/')[0], "APP")
            select $"'concord config share {shared} --with {importer}'";
        var hasSecrets = lockOut.Missing.Any(static one => one.Right == ConfigurationRight.ReadSecrets.Name);
        return $"Share the import: {string.Join(", ", shares.Distinct())}"
            + (hasSecrets ? ", with read-secrets on the importer" : "")
            + $". Or grant the right: {string.Join(", ", grants)}.";
    }

    private static IEnumerable<ImpactLine> Mirrors(ChangeImpact impact)
    {
        if (impact.StoppedMirrors is { Count: > 0 } mirrors)
        {
            yield return new(
                Harms.LockOut,
                true,
                $"Lock-out: this stops {Counted(mirrors.Count, "mirror")} that may not copy its secrets"
                    + $"{Listed(mirrors)}.",
                "Put the secrets into a configuration with another name, or add the mirror again with --with-secrets. "
                    + "No mirror copies imported secrets."
            );
        }
    }

    private static IEnumerable<ImpactLine> Deleted(ChangeImpact impact)
    {
        if (impact.DeletedFor is { Count: > 0 } followers)
        {
            yield return new(
                Harms.Delete,
                true,
                $"This deletes settings that are in use by {Connected(followers.Count)}{Listed(followers)}.",
                "Stop them first, or keep the configuration."
            );
        }
    }

    private static IEnumerable<ImpactLine> Kept(ChangeImpact impact)
    {
        if (impact.KeptSecrets is { Count: > 0 } secrets)
        {
            yield return new(
                "kept",
                false,
                $"Secrets keep their present values: {Quoted(secrets)}.",
                $"To take them back too, add --confirm {Harms.Secrets}."
            );
        }

        if (impact.KeptFlags is { Count: > 0 } flags)
        {
            yield return new(
                "kept",
                false,
                $"Flags stay off: {Quoted(flags)}.",
                $"To switch them on too, add --confirm {Harms.Flags}."
            );
        }
    }

    private static IEnumerable<ImpactLine> Excluded(ChangeImpact impact, ChangeContext context)
    {
        if (impact.OnFixedRelease is { Count: > 0 } instances)
        {
            yield return new(
                "pinned",
                context.Change.TurnsFlagOff,
                $"{Counted(instances.Count, "instance")} on a fixed release cannot get this change{Listed(instances)}."
            );
        }

        if (impact.WithoutCanary is { Count: > 0 } others)
        {
            yield return new(
                "canaries",
                context.Request.Rollout is not null,
                $"A rollout cannot choose {Counted(others.Count, "instance")} without a name or a report"
                    + $"{Listed(others)}."
            );
        }

        if (impact.SoleWorkloads is { Count: > 0 } sole)
        {
            // Among several environments, an only instance is chosen last.
            var step = impact.Instances - impact.WithoutCanary.Count == 1 ? "The first step" : "One step";
            yield return new(
                "canaries",
                context.Request.Rollout is not null,
                $"{step} of a rollout replaces all pods where one workload is the whole environment{Listed(sole)}.",
                "To try a release on a few pods, run a small second Deployment, and name it in the first step."
            );
        }
    }

    private static IEnumerable<ImpactLine> Vacant(ChangeImpact impact)
    {
        if (impact.Vacancy is { } vacancy)
        {
            yield return new("canaries", false, TextOf(vacancy));
        }
    }

    /// <summary>A rollout gives the same reason.</summary>
    public static string TextOf(Vacancy vacancy) =>
        "No connected instance can be a canary"
        + vacancy switch
        {
            Vacancy.Nobody => " of this change, so the rollout completes at once.",
            Vacancy.Returning => ", but instances or members have just stopped. The rollout waits for them to return.",
            Vacancy.Starting => ", but instances are starting. The rollout waits for their first report.",
            _ => ", but instances are lost or refused, or a member does not answer. The rollout waits for them.",
        };

    private static IEnumerable<ImpactLine> Restarts(ChangeImpact impact, ReleaseRequest request)
    {
        var texts = impact
            .RestartKeys.Select(static one => $"{one.Key} needs a restart of {Counted(one.Instances, "instance")}.")
            .ToList();
        if (impact.MoreRestartKeys)
        {
            texts.Add($"Keys need a restart of {Counted(impact.RestartInstances, "instance")} in all.");
        }

        var remedy = request switch
        {
            { Rollout: not null } => "A canary counts only after its restart.",
            { DryRun: true } => "To test that first, roll it out.",
            _ => "",
        };
        foreach (var (index, text) in texts.Index())
        {
            yield return new("restart", true, text, index == texts.Count - 1 ? remedy : "");
        }

        if (impact.UnknownUsage > 0 && (texts.Count > 0 || request.Rollout is { Restarts: true }))
        {
            yield return new("restart", true, $"Key usage is unknown for {Counted(impact.UnknownUsage, "instance")}.");
        }

        if (impact.Programs is { Count: > 0 } programs)
        {
            var atOnce = programs.Count - impact.PacedPrograms;
            yield return new(
                "restart",
                atOnce > 0,
                $"This restarts {Counted(programs.Count, "program")} under 'concord run'{Listed(programs)}.",
                atOnce > 1 && request.Rollout is null ? $"Without --pace or a rollout, {atOnce} stop at once." : ""
            );
        }

        if (impact.Workloads is { Count: > 0 } workloads)
        {
            var what = Counted(workloads.Count, "Kubernetes workload");
            yield return new("restart", true, $"This restarts the pods of {what}{Listed(workloads)}.");
        }
    }

    private static IEnumerable<ImpactLine> Restored(ChangeImpact impact, ChangeSet change)
    {
        var isRollback = change.Kind == ChangeKind.Rollback;
        if (impact.RestoredSecrets is { Count: > 0 } secrets)
        {
            yield return new(Harms.Secrets, true, $"This takes back secrets: {Quoted(secrets)}.");
        }

        // Whoever names a flag to switch it on needs no warning of that.
        if (impact.FlagsOn is { Count: > 0 } flags && (!change.EditsFlag || impact.KilledFlags.Count > 0))
        {
            var killed = impact
                .KilledFlags.Take(NamesShown)
                .Select(static one =>
                    $" Release {one.Release} has turned {(one.Name.Length > 0 ? $"'{one.Name}'" : "one of them")} off."
                );
            yield return new(
                Harms.Flags,
                isRollback || (impact.KilledFlags.Count > 0 && !change.EditsFlag),
                $"This switches flags on: {Quoted(flags)}.{string.Concat(killed)}"
            );
        }
    }

    private static IEnumerable<ImpactLine> Gaps(ChangeImpact impact)
    {
        var reason =
            impact.Silent.Count > 0
                ? $"the instances at {string.Join(", ", impact.Silent)} are not counted: no answer"
                : "some settings could not be examined";
        return impact.Incomplete ? [new("incomplete", true, $"The impact is incomplete, because {reason}.")] : [];
    }

    private static string Known(string name, string otherwise) => name.Length > 0 ? name : otherwise;

    private static string Connected(int count) => Counted(count, "connected instance");

    public static string Counted(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    private static string Named(Tally tally, string noun) => $"the {noun}{(tally.Count == 1 ? "" : "s")} {Some(tally)}";

    public static string Listed(Tally tally) => tally.Names.Count == 0 ? "" : $": {Some(tally)}";

    private static string Quoted(Tally tally) =>
        tally.Names.Count == 0
            ? $"{tally.Count} that you may not read"
            : Some(tally with { Names = [.. tally.Names.Select(static one => $"'{one}'")] });

    private static string Some(Tally tally) =>
        string.Join(", ", tally.Names.Take(NamesShown))
        + (tally.Count - Math.Min(tally.Names.Count, NamesShown) is > 0 and var more ? $" and {more} more" : "");
}
