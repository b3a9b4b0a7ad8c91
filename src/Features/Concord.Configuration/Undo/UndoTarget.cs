using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Undo;

/// <summary>
/// Finds the release that a rollback without a number returns to. It undoes the newest change that the services of the
/// targets have got, or refuses. It never undoes another change instead.
/// </summary>
internal static class UndoTarget
{
    /// <exception cref="ConfigException">The newest change is not a plain release of the targets.</exception>
    public static long Of(ConfigState state, IReadOnlyList<ReleaseTarget> targets)
    {
        TargetCheck.Require(targets, state);
        var own = EffectiveHistory.Own(state, targets);
        var newest = own.FirstOrDefault();
        foreach (var target in targets.Where(static one => one.Name is null))
        {
            RequireNothingInherited(state, new(target.Application, target.Environment), newest?.Number ?? 0);
        }

        if (newest is not null)
        {
            RequirePlain(state, newest);
            foreach (
                var item in newest.Items.Where(one =>
                    one.PreviousRelease > 0 && targets.Any(target => target.Includes(one.ConfigPath))
                )
            )
            {
                // The history no longer lists a pruned release, so an older one would take its place.
                _ = StoredTexts.Value(state, item.ConfigPath, item.PreviousRelease);
            }
        }

        return EffectiveHistory.Stable(state, own.Skip(1)).FirstOrDefault()?.Number
            ?? throw Refusal.Of(
                ConfigErrorCode.UnknownRelease,
                "There is no earlier release to go back to.",
                "See 'concord config history'. 'concord config delete' takes a first release back.",
                "targets"
            );
    }

    public static ConfigException Aborted(Rollout rollout) =>
        Conflict(
            $"Rollout {rollout.Release} was aborted, so release {rollout.RevertedBy} has undone it already.",
            "To undo an earlier release, name it to 'concord config revert'."
        );

    /// <summary>A rollout of shared settings has not changed the stable instances yet, so it does not count.</summary>
    private static void RequireNothingInherited(ConfigState state, Scope scope, long own)
    {
        var inherited = EffectiveHistory
            .Of(state, scope)
            .TakeWhile(one => one.Number > own)
            .FirstOrDefault(one => state.Rollout(one.Number) is not { IsActive: true });
        if (inherited is null)
        {
            return;
        }

        var name = $"{scope.Application}/{scope.Environment}";

        var source = ReleaseHistory.SourceOf(state, inherited, scope);
        throw Conflict(
            $"The newest change of {name} is release {inherited.Number}, from {source}."
                + (inherited.IsUndo ? " It is a rollback already." : ""),
            (inherited.IsUndo ? "" : $"Undo it with 'concord config revert {inherited.Number} -m REASON'. ")
                + $"To go back in {name} itself, take a release from 'concord config history {name}' for --to."
        );
    }

    /// <summary>A retry, or a colleague in the same incident, would bring the bad release back.</summary>
    private static void RequirePlain(ConfigState state, ReleaseRecord newest)
    {
        if (state.Rollout(newest.Number) is { IsActive: true })
        {
            throw RolloutPolicy.Busy(newest.Number, "");
        }

        if (EffectiveHistory.AbortedBy(state, newest) is { } aborted)
        {
            throw Aborted(state.Rollout(aborted)!);
        }

        if (newest.IsUndo)
        {
            throw Conflict(
                $"The newest release, {newest.Number}, is a rollback already.",
                $"Use --to {newest.Number} to keep its state, "
                    + $"'concord config revert {newest.Number} -m REASON' to undo it, "
                    + "or --to with an earlier release from 'concord config history'."
            );
        }
    }

    private static ConfigException Conflict(string message, string remedy) =>
        Refusal.Of(ConfigErrorCode.Conflict, message, remedy, "targets");
}
