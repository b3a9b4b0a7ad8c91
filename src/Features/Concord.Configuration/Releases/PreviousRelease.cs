using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Recognizes a change that only returns environments to the settings that they had last.</summary>
internal static class PreviousRelease
{
    public static bool IsRestoredBy(ChangeContext context)
    {
        try
        {
            return context.Change.Kind != ChangeKind.Publish
                && context
                    .Change.Documents.GroupBy(static one => ScopeOf(one.Path))
                    .All(one => IsRestored(context, one));
        }
        catch (ConfigException pruned) when (pruned.Error.Code == ConfigErrorCode.ReleasePruned)
        {
            return false;
        }
    }

    private static bool IsRestored(ChangeContext context, IGrouping<Scope, DocumentChange> changes)
    {
        var (state, (application, environment)) = (context.Before, changes.Key);
        var previous = LastLive(state, changes.Key)
            ?.ItemsIn(changes.Key)
            .ToDictionary(static item => item.ConfigPath, static item => item.PreviousRelease);

        // Undoing a part of a release gives settings that never ran. Undoing the only release leaves none.
        return previous?.Count == changes.Count()
            && changes.All(one =>
                previous.TryGetValue(one.Path, out var release)
                && one.After == (release == 0 ? null : state.Document(one.Path, release))
            )
            && (
                context.After.IsPublished(application, environment)
                || context.After.IsPublished(application, ConfigNames.DefaultEnvironment)
            );
    }

    /// <summary>An aborted rollout and the release that has taken it back cancel out.</summary>
    private static ReleaseRecord? LastLive(ConfigState state, Scope scope)
    {
        var last = Before(long.MaxValue);
        while (Before(last) is > 0 and var staged && state.Rollout(staged)?.RevertedBy == last)
        {
            last = Before(staged);
        }

        return state.Release(last)?.Record;

        long Before(long release) =>
            state
                .Newest(ConfigKeys.HistoryBefore(scope.Application, scope.Environment, release), 1)
                .Select(ConfigKeys.NumberOf)
                .FirstOrDefault();
    }

    private static Scope ScopeOf(ConfigPath path) => new(path.Application, path.Environment);
}
