using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>
/// Decides whether a required rollout can have a canary. The impact and the running rollout both ask it, so a review
/// says what will happen.
/// </summary>
internal static class CanarySearch
{
    /// <summary>Null if the change needs no rollout, or if a connected instance can be its canary.</summary>
    public static Vacancy? Foresee(ChangeContext context)
    {
        var request = context.Request;
        var required =
            context.Census is null || request.Emergency.Length > 0 ? null
            : request.DryRun ? new PolicyCheck(context, review: null).Rollout?.Plan
            : context.RequiresRollout ? request.Rollout
            : null;
        return
            required is null || Changed(context, context.Followed).Any(static one => one.CanBeCanary && !one.IsRefused)
            ? null
            : VacancyOf(context, request.Rollout ?? required);
    }

    /// <summary>For a change that has a census, but no connected instance that could be its canary.</summary>
    public static Vacancy VacancyOf(ChangeContext context, RolloutPlan plan)
    {
        var (state, census) = (context.Before, context.Census!);
        if (!ReachedViews.ScopesOf(context).Any(scope => IsServed(state, scope)))
        {
            return Vacancy.Nobody;
        }

        var ends = Changed(context, new(context, census.Gone))
            .Where(one => one.CanBeCanary && !(one.End!.WasBrief && GetsFirstSettings(context, one.View)))
            .Select(static one => one.End!)
            .ToList();
        var since = context.Time.ToUnixTimeMilliseconds() - plan.ReturnMs;

        // The time is limited, because some programs never report.
        var isStarting = Changed(context, context.Followed)
            .Any(one => one.StartingSinceUnixMs > since && !GetsFirstSettings(context, one.View));

        // A member that is older than the first release has seen every instance come and go.
        var hasRestarted = census.StartedUnixMs > Math.Max(since, state.Release(1)?.Record.TimeUnixMs ?? 0);
        return census.Silent.Count > 0 || ends.Exists(static one => one.IsLost) ? Vacancy.Lost
            : hasRestarted || ends.Exists(one => one.UnixMs > since) ? Vacancy.Returning
            : isStarting ? Vacancy.Starting
            : Vacancy.Nobody;
    }

    /// <summary>A hidden view counts as changed. Otherwise the caller could test guesses of its values.</summary>
    private static IEnumerable<CountedInstance> Changed(ChangeContext context, FollowedViews followed)
    {
        var isOfFlags = context.Change.Paths.Any(static path => path.Name == FlagDocuments.Name);
        var ofViews =
            from view in followed.Reached
            let effect = context.TryEffectOn(view.Key)
            let changes = effect?.Changes
            // A view of flags has the imported settings too, which its subscriber ignores.
            where
                view.Key.Names is not [FlagDocuments.Name]
                || isOfFlags
                || changes?.Any(static one => one.IsFlag) == true
            where Differs(effect)
            // A client of another system reads single documents, and may read imported ones by their own names.
            let isImported = context.Change.Paths.Any(path => path.Application != view.Key.Application)
            from one in view.Value
            where one.Parts.IsEmpty || isImported
            select one;
        var ofDocuments = followed
            .Documents.Where(one => Differs(context.TryEffectOn(one.Key)))
            .SelectMany(static one => one.Value);
        return ofViews.Concat(ofDocuments).Where(static one => !one.OnlyReads);

        bool Differs(ViewEffect? effect) =>
            effect is not { Changes.Count: 0 } || !effect.IsVisibleTo(context.Visibility);
    }

    /// <summary>False if no instance can ever have got anything in the scope. The defaults stand for all.</summary>
    private static bool IsServed(ConfigState state, Scope scope) =>
        state
            .PublishedEnvironments(scope.Application)
            .Any(one =>
                one == ConfigNames.DefaultEnvironment || new ScopePattern(scope.Application, one).IsReachedFrom(scope)
            );

    /// <summary>A new service that has only defaults or imports may fail at each start until it gets these.</summary>
    private static bool GetsFirstSettings(ChangeContext context, ViewKey view)
    {
        var environment = context.After.Spelled(view.Application, view.Environment);
        return !context.Before.Heads(view.Application, environment).Any(one => !one.Removed && IsOwn(one.Path))
            && context.Change.Paths.Any(IsOwn);

        bool IsOwn(ConfigPath path) =>
            (path.Application, path.Environment) == (view.Application, environment)
            && !path.IsImports
            && path.Name != FlagDocuments.Name;
    }
}
