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
    /// </summary>
    public static bool Holds(ChangeContext context, Scope scope)
    {
        try
        {
            return context.Change.Kind != ChangeKind.Publish
                && context.Change.Documents.All(one =>
                    !context.Before.ForeignNames.HasApplication(one.Path.Application)
                    || IsPreviousText(context.Before, one)
                )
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

    /// <summary>Clients of other systems stack documents themselves, so no view shows what they get.</summary>
    private static bool IsPreviousText(ConfigState state, DocumentChange change) =>
        change.After == state.At(change.Path, change.PreviousRelease - 1).Document;

    private static bool HasSettings(ChangeContext context, Scope scope) =>
        ReachedViews.In(scope, context.After).Any(key => ViewLayers.Of(context.After, key).Layers.Count > 0);

    private static bool IsPrevious(ChangeContext context, Scope scope) =>
        EffectiveHistory
            .Stable(context.Before, EffectiveHistory.Of(context.Before, scope))
            .Select(release => context.Before.Around(release.Number))
            .FirstOrDefault(sides => EffectiveDiff.Differs(scope, sides.Before, sides.After))
            is { Before: { } previous }
        && !EffectiveDiff.Differs(scope, previous, context.After);
}
