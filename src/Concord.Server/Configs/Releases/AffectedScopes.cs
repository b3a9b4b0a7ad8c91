using Concord.Server.Configs.Model;
using Concord.Server.Configs.Views;

namespace Concord.Server.Configs.Releases;

/// <summary>
/// Finds every application and environment whose views a release can change. Defaults are checked as the environments
/// see them: alone, they may refer to keys that only environments define.
/// </summary>
internal static class AffectedScopes
{
    public static IEnumerable<Scope> Of(ConfigState before, ConfigState after, IReadOnlyList<ReleaseStep> steps)
    {
        var affected = new HashSet<Scope>();
        foreach (
            var changed in steps
                .Select(static step => new Scope(step.Path.Application, step.Path.Environment))
                .Distinct()
        )
        {
            Add(after, changed.Application, ConfigNames.DefaultEnvironment, changed.Environment, affected);
            foreach (var imports in before.Importing(changed.Application))
            {
                Add(after, imports.Path.Application, imports.Path.Environment, changed.Environment, affected);
            }
        }

        return affected
            .OrderBy(static scope => scope.Application, StringComparer.Ordinal)
            .ThenBy(static scope => scope.Environment, StringComparer.Ordinal);
    }

    /// <summary>
    /// The scopes in which changed defaults may be all that serves their application afterwards. That includes an
    /// environment that came from an import, because the release may drop the import.
    /// </summary>
    public static IEnumerable<Scope> OfOwnDefaults(ConfigState before, IReadOnlyList<ReleaseStep> steps) =>
        WithChangedDefaults(steps)
            .SelectMany(application =>
                Environments(before, application)
                    .Prepend(ConfigNames.DefaultEnvironment)
                    .Distinct()
                    .Select(environment => new Scope(application, environment))
            );

    private static IEnumerable<string> WithChangedDefaults(IReadOnlyList<ReleaseStep> steps) =>
        steps
            .Where(static step => step.Path.Environment == ConfigNames.DefaultEnvironment)
            .Select(static step => step.Path.Application)
            .Distinct();

    /// <summary>The applications whose defaults import changed defaults.</summary>
    public static IEnumerable<string> ImportersOfDefaults(ConfigState before, IReadOnlyList<ReleaseStep> steps) =>
        WithChangedDefaults(steps)
            .SelectMany(before.Importing)
            .Where(static imports => imports.Path.Environment == ConfigNames.DefaultEnvironment)
            .Select(static imports => imports.Path.Application)
            .Distinct();

    /// <param name="seenIn">The environment whose views contain the changed configuration. The default one stands for
    /// all.</param>
    /// <param name="changed">The environment in which it was changed. The default one stands for all.</param>
    private static void Add(
        ConfigState after,
        string application,
        string seenIn,
        string changed,
        HashSet<Scope> affected
    )
    {
        changed = after.Spelled(application, changed);
        if (seenIn != ConfigNames.DefaultEnvironment && changed != ConfigNames.DefaultEnvironment && seenIn != changed)
        {
            return;
        }

        var environment = changed == ConfigNames.DefaultEnvironment ? seenIn : changed;
        if (environment == ConfigNames.DefaultEnvironment)
        {
            affected.UnionWith(Environments(after, application).Select(one => new Scope(application, one)));
        }
        else
        {
            affected.Add(new(application, environment));
        }
    }

    /// <summary>
    /// The environments of the application and of what it imports. If there are none, the defaults serve everybody.
    /// An environment in which everything is withdrawn gets the defaults, like one that never existed.
    /// </summary>
    private static SortedSet<string> Environments(ConfigState state, string application)
    {
        var environments = state.PublishedEnvironments(application);
        var imports = state.Head(
            new(application, ConfigNames.DefaultEnvironment, ConfigNames.ImportsName, Labels.Empty)
        );
        foreach (
            var imported in (imports is { Removed: false } ? state.Imports(imports) : [])
                .Select(static import => import.Application)
                .Distinct()
        )
        {
            environments.UnionWith(state.PublishedEnvironments(imported));
        }

        environments.Remove(ConfigNames.DefaultEnvironment);
        if (environments.Count == 0)
        {
            environments.Add(ConfigNames.DefaultEnvironment);
        }

        return environments;
    }
}
