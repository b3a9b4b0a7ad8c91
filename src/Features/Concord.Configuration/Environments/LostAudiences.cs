using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Environments;

/// <summary>Finds the flags that are limited in the source of a copy, and on for everybody in its target.</summary>
internal static class LostAudiences
{
    public static IEnumerable<string> Of(ConfigState before, ConfigPath origin, ConfigState after, ConfigPath to)
    {
        if (to.Name != FlagDocuments.Name)
        {
            return [];
        }

        var (source, old, target) = (Flags(before, origin), Flags(before, to), Flags(after, to));
        return from flag in target.All
            where
                IsForEverybody(flag)
                && !IsForEverybody(old.Find(flag.Name))
                && source.Find(flag.Name) is { Filters.Count: > 0 }
            select flag.Name;

        static bool IsForEverybody(Flag? flag) => flag is { IsEnabled: true, Filters.Count: 0 };

        static FlagSet Flags(ConfigState state, ConfigPath path) =>
            ResolvedView.Of(state, FlagSet.KeyOf(path)) is var view && view.Access.IsGrantedTo(state.Rights)
                ? FlagSet.Of(view)
                : FlagSet.Empty;
    }
}
