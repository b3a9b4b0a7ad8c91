using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Plans a release that gives the targets the content that they had after an earlier release. Configurations that did
/// not exist then are removed. The history and all drafts stay. The rollback is itself a release and can be rolled
/// back.
/// </summary>
public static class RollbackPlanner
{
    /// <summary>The objects of a step, without its labels and texts.</summary>
    private const int StepBytes = 400;

    /// <param name="targets">
    /// Empty means everything that <paramref name="toRelease"/> and the releases after it touched.
    /// </param>
    /// <exception cref="ConfigException">There is no such release, or nothing would change.</exception>
    public static ReleasePlan Plan(
        ConfigState state,
        long toRelease,
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseOrigin origin
    )
    {
        var (last, _) = state.LastRelease();
        Require(state, toRelease, "to_release");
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

        ReleaseTarget.Check(targets, state);
        var steps = targets
            .SelectMany(target =>
                state
                    .Heads(target.Application, target.Environment)
                    .Where(head => target.Includes(head.Path) && head.Release > toRelease)
            )
            .Select(head => Step(state, head, toRelease))
            .OfType<ReleaseStep>()
            .DistinctBy(static step => step.Path)
            .ToBoundedList(Characters)
            .OrderBy(static step => step.Path.Text, StringComparer.Ordinal)
            .ToList();
        if (steps.Count == 0)
        {
            throw PublishPlanner.Nothing(
                $"{string.Join(", ", targets)} did not change after release {toRelease}.",
                "Choose an earlier release, or other targets (see the history)."
            );
        }

        state.Rights.RequirePublish(steps.Select(static step => step.Path), targets);
        var reached = ReleaseCheck.Check(state, steps);
        return ReleasePlan.Of(state, steps, [], origin, toRelease) with { Reaches = reached };
    }

    public static ReleaseRecord Require(ConfigState state, long number, string field)
    {
        var (last, _) = state.LastRelease();
        return state.Release(number)?.Record
            ?? throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownRelease,
                    $"There is no release {number}.",
                    field,
                    last == 0 ? "Nothing was released yet." : $"Releases go from 1 to {last}."
                )
            );
    }

    /// <summary>The applications and environments that a release and all later ones changed.</summary>
    private static List<ReleaseTarget> TouchedSince(ConfigState state, long from, long to)
    {
        var touched = new SortedSet<(string, string)>();
        for (var number = from; number <= to; number++)
        {
            LongWork.Step();
            foreach (var path in state.Release(number)?.Record.Items.Select(static item => item.ConfigPath) ?? [])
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

    /// <summary>A step with short documents counts for its objects and labels.</summary>
    private static int? Characters(ReleaseStep step) =>
        Math.Max(
            (StepBytes + step.Path.Selector.HeldBytes) / sizeof(char),
            Math.Max(step.Before.Document?.Content.Length ?? 0, step.After?.Content.Length ?? 0)
        );

    private static ReleaseStep? Step(ConfigState state, PublishedHead head, long toRelease)
    {
        var before = state.Document(head);
        var (touched, after) = state.At(head.Path, toRelease);
        if (before == after)
        {
            return null;
        }

        ReleaseContent content = after is null
            ? new ReleaseContent.Removed()
            : new ReleaseContent.Reference(state.Origin(head.Path, touched));
        return new(head.Path, (head.Release, before), after, content, null);
    }
}
