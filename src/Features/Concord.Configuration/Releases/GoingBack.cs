using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Recognizes a change that gives services only settings that they have just run with.</summary>
internal static class GoingBack
{
    /// <summary>
    /// True for a rollback after which an environment has the effective settings that it has now, or had before they
    /// last changed. Undoing a part of a release gives settings that never ran, and undoing the first leaves none.
    /// The same must hold for each foreign document that its clients may read. Keeping secrets and flags does not end
    /// that, because the safe rollback must not be harder than the one that takes them back.
    /// </summary>
    public static bool Holds(ChangeContext context, Scope scope) =>
        HoldsExactly(context, scope)
        || (
            context.Change.Whole is { } whole
            && HoldsExactly(new(context.Before, whole, context.Request, context.Time), scope)
        );

    private static bool HoldsExactly(ChangeContext context, Scope scope)
    {
        try
        {
            return context.Change.Kind != ChangeKind.Publish
                && context.Foreign.Of(scope).All(document => IsKeptOrPrevious(context, document))
                && (
                    ReachedViews.Of(context, scope).All(key => context.EffectOn(key).Changes.Count == 0)
                    || (HasSettings(context, scope) && IsPrevious(context, scope))
                );
        }
        catch (ConfigException unknown) when (EffectiveHistory.PreventsComparison(unknown))
        {
            return false;
        }
    }

    private static bool IsKeptOrPrevious(ChangeContext context, ForeignView document)
    {
        var effect = context.EffectOn(document);
        var layers = effect
            .Before.Layers.Concat(effect.After.Layers)
            .Select(static layer => layer.Head.Path)
            .Distinct()
            .Select(static path => new ReleaseTarget(
                path.Application,
                path.Environment,
                path.Name,
                path.Selector,
                null
            ));
        return effect.Changes.Count == 0
            || IsPrevious(context, EffectiveHistory.Own(context.Before, [.. layers]), (before, after) =>
                EffectiveDiff.Of(document, before, after).Changes.Count > 0
            );
    }

    private static bool HasSettings(ChangeContext context, Scope scope) =>
        ReachedViews.In(scope, context.After).Any(key => ViewLayers.Of(context.After, key).Layers.Count > 0);

    private static bool IsPrevious(ChangeContext context, Scope scope) =>
        IsPrevious(context, EffectiveHistory.Of(context.Before, scope), (before, after) =>
            EffectiveDiff.Differs(scope, before, after)
        );

    /// <param name="history">Newest first.</param>
    private static bool IsPrevious(
        ChangeContext context,
        IEnumerable<ReleaseRecord> history,
        Func<ConfigState, ConfigState, bool> differs
    ) =>
        EffectiveHistory
            .Stable(context.Before, history)
            .Select(release => context.Before.Around(release.Number))
            .FirstOrDefault(sides => differs(sides.Before, sides.After))
            is { Before: { } previous }
        && !differs(previous, context.After);
}
