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
                    .Where(one => one.Name == plain.Name && one.IsOverlay && path.Selector.Match(one.Selector))
                    .Prepend(plain)
            );
    }
}
