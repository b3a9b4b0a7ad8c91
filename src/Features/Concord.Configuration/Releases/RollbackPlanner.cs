using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Plans a release that gives the targets the content that they had after an earlier release. Configurations that did
/// not exist then are removed. The history and all drafts stay. The rollback is itself a release and can be rolled
/// back.
/// </summary>
internal static class RollbackPlanner
{
    /// <summary>The objects of a change, without its labels and texts.</summary>
    private const int ChangeBytes = 400;

    /// <param name="targets">
    /// Empty means everything that <paramref name="toRelease"/> and the releases after it touched.
    /// </param>
    /// <exception cref="ConfigException">There is no such release, or nothing would change.</exception>
    public static ChangeSet Plan(ConfigState state, long toRelease, IReadOnlyList<ReleaseTarget> targets, Actor actor)
    {
        var (last, _) = state.LastRelease();
        Existence.RequireRelease(state, toRelease, "to_release");
        if (targets.Count == 0)
        {
            targets = TouchedSince(state, toRelease, last);
            if (targets.Any(target => !state.Rights.MayPublishSome(target)))
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.PermissionDenied,
                        $"Release {toRelease} and those after it touched configurations that the user may not publish.",
                        "targets",
                        "Name the applications and environments to roll back."
                    )
                );
            }
        }

        TargetCheck.Require(targets, state);

        var changes = targets
            .SelectMany(target =>
                state
                    .Heads(target.Application, target.Environment)
                    .Where(head => target.Includes(head.Path) && head.Release > toRelease)
            )
            .Select(head => Restore(state, head, toRelease))
            .OfType<DocumentChange>()
            .DistinctBy(static change => change.Path)
            .ToBoundedList(Characters)
            .OrderBy(static change => change.Path.Text, StringComparer.Ordinal)
            .ToList();
        if (changes.Count == 0)
        {
            // The heads do not show a staged release, so there only seems to be nothing to roll back.
            RolloutPolicy.RequireNoRollout(
                state,
                targets.Select(static one => new Scope(one.Application, one.Environment))
            );
            throw NothingToPublish.Error(
                $"{Refusal.Some(targets)} did not change after release {toRelease}.",
                "Choose an earlier release, or other targets (see the history)."
            );
        }

        return new(actor, ChangeKind.Rollback, changes) { RollbackTo = toRelease };
    }

    /// <summary>The applications and environments that a release and all later ones changed.</summary>
    private static List<ReleaseTarget> TouchedSince(ConfigState state, long from, long to)
    {
        var touched = new SortedSet<(string, string)>();
        for (var number = from; number <= to; number++)
        {
            state.Checkpoint();

            // Without the record of a pruned release, the rollback would silently leave its changes in place.
            var record =
                state.HistoryRevision == 0
                    ? state.Release(number)?.Record
                    : Existence.RequireRecord(state, number, "to_release");
            foreach (var path in record?.Items.Select(static item => item.ConfigPath) ?? [])
            {
                touched.Add((path.Application, path.Environment));
            }

            if (touched.Count > ConfigLimits.TargetsPerRelease)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.TooLarge,
                        $"The releases from {from} on touched more than {ConfigLimits.TargetsPerRelease} environments.",
                        "targets",
                        "Name the targets to roll back."
                    )
                );
            }
        }

        return touched
            .Select(static scope => new ReleaseTarget(scope.Item1, scope.Item2, null, Labels.Empty, null))
            .ToList();
    }

    /// <summary>A change with short documents counts for its objects and labels.</summary>
    private static int? Characters(DocumentChange change) =>
        Math.Max(
            (ChangeBytes + change.Path.Selector.HeldBytes) / sizeof(char),
            Math.Max(change.Before?.Content.Length ?? 0, change.After?.Content.Length ?? 0)
        );

    private static DocumentChange? Restore(ConfigState state, PublishedHead head, long toRelease)
    {
        var before = state.Document(head);
        var (touched, after) = state.At(head.Path, toRelease);
        if (before == after && before?.HasOldRules == after?.HasOldRules)
        {
            return null;
        }

        return new(head.Path, head.Release, before, after)
        {
            RestoredFrom = after is null ? null : state.Origin(head.Path, touched),
        };
    }
}
