using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>Finds the configurations that lie below one configuration for all services that get it.</summary>
internal static class LowerLayers
{
    /// <summary>
    /// What the services import, then the same configuration, each in the defaults and in the environment. For an
    /// overlay, also the overlays that have some of its labels. The result may name configurations that do not exist,
    /// and the configuration itself.
    /// </summary>
    public static IEnumerable<ConfigPath> Of(ConfigState state, ConfigPath path)
    {
        var environments = ((string[])[ConfigNames.DefaultEnvironment, path.Environment]).Distinct().ToList();
        var list = environments
            .Select(environment =>
                state.Head(new(path.Application, environment, ConfigNames.ImportsName, Labels.Empty))
            )
            .LastOrDefault(static head => head is { Removed: false });
        return (list is not null && state.Rights.MayRead(list.Path) ? state.Imports(list) : [])
            .Select(static import => (import.Application, import.Name))
            .Append((path.Application, path.Name))
            .SelectMany(lower =>
                environments.Select(environment =>
                    state.Spelled(new ConfigPath(lower.Application, environment, lower.Name, Labels.Empty))
                )
            )
            .SelectMany(plain =>
                state
                    .Heads(plain.Application, plain.Environment)
                    .Select(static head => head.Path)
                    .Where(one => one.Name == plain.Name && one.IsOverlay && Applies(one))
                    .Prepend(plain)
                    .OrderBy(static one => (!one.Audience.IsEmpty, one.IsConditional, one.Rank))
            );

        bool Applies(ConfigPath overlay) =>
            overlay.IsConditional
                ? overlay.AppliesIn(path.Environment)
                : path.Audience.Match(overlay.Audience) && (overlay.Main != path.Main || overlay.Rank <= path.Rank);
    }

    /// <summary>
    /// Adds the configurations that lie below an overlay only for some services. An overlay of the defaults lies above
    /// each environment, and an instance can match overlays that have no label in common.
    /// </summary>
    public static IEnumerable<ConfigPath> ForAnyService(ConfigState state, ConfigPath path)
    {
        if (path.Audience.IsEmpty)
        {
            return Of(state, path);
        }

        var environments =
            path.Environment == ConfigNames.DefaultEnvironment ? state.Environments(path.Application) : [];
        return environments
            .Append(path.Environment)
            .SelectMany(environment => Of(state, path with { Environment = environment, Selector = Labels.Empty }))
            .Distinct()
            .SelectMany(plain =>
                state
                    .Heads(plain.Application, plain.Environment)
                    .Select(static head => head.Path)
                    .Where(one => one.Name == plain.Name && one.IsOverlay && IsBelow(one) && !Excludes(one.Selector))
                    .Prepend(plain)
            );

        // The order of ViewLayers: imports, then the overlays of the defaults, then those of the environment.
        bool IsBelow(ConfigPath overlay) =>
            (overlay.Application, overlay.Name) != (path.Application, path.Name)
            || (
                overlay.Environment != path.Environment ? overlay.Environment == ConfigNames.DefaultEnvironment
                : overlay.Selector.Count != path.Selector.Count ? overlay.Selector.Count < path.Selector.Count
                : string.CompareOrdinal(overlay.Selector.Text, path.Selector.Text) < 0
            );

        bool Excludes(Labels labels) =>
            labels.Items.Any(one => path.Selector.Items.Any(own => own.Key == one.Key && own.Value != one.Value));
    }
}
