using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Finds every application and environment whose views a release can change. Defaults are checked as the environments
/// see them: alone, they may refer to keys that only environments define.
/// </summary>
internal static class AffectedScopes
{
    public static IEnumerable<Scope> Of(ConfigState before, ConfigState after, IReadOnlyList<DocumentChange> changes)
    {
        var affected = new HashSet<Scope>();
        foreach (
            var changed in changes
                .Select(static change => new Scope(change.Path.Application, change.Path.Environment))
                .Distinct()
        )
        {
            Add(after, changed.Application, ConfigNames.DefaultEnvironment, changed, affected);
            foreach (var imports in before.Importing(changed.Application))
            {
                Add(after, imports.Path.Application, imports.Path.Environment, changed, affected);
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
    public static IEnumerable<Scope> OfOwnDefaults(
        ConfigState before,
        IReadOnlyList<DocumentChange> changes,
        IEnumerable<Scope> except
    ) =>
        WithChangedDefaults(changes)
            .SelectMany(application =>
                Environments(before, application)
                    .Where(static environment => environment != ConfigNames.DefaultEnvironment)
                    .Prepend(ConfigNames.DefaultEnvironment)
                    .Select(environment => new Scope(application, environment))
            )
            .Where(NotIn(except));

    private static IEnumerable<string> WithChangedDefaults(IReadOnlyList<DocumentChange> changes) =>
        changes
            .Where(static change => change.Path.Environment == ConfigNames.DefaultEnvironment)
            .Select(static change => change.Path.Application)
            .Distinct();

    /// <summary>The defaults that import changed defaults.</summary>
    public static IEnumerable<Scope> OfImportedDefaults(
        ConfigState before,
        IReadOnlyList<DocumentChange> changes,
        IEnumerable<Scope> except
    ) =>
        WithChangedDefaults(changes)
            .SelectMany(before.Importing)
            .Where(static imports => imports.Path.Environment == ConfigNames.DefaultEnvironment)
            .Select(static imports => new Scope(imports.Path.Application, ConfigNames.DefaultEnvironment))
            .Except(except);

    /// <summary>
    /// Unlike <c>Except</c>, this does not retain the scopes that pass. An application has all environments of its
    /// imports, so there may be far more of them than a release may affect.
    /// </summary>
    private static Func<Scope, bool> NotIn(IEnumerable<Scope> scopes)
    {
        var known = scopes.ToHashSet();
        return scope => !known.Contains(scope);
    }

    /// <param name="seenIn">The environment whose views contain the changed configuration. The default one stands for
    /// all.</param>
    /// <param name="changed">Where it was changed. The default environment stands for all.</param>
    private static void Add(
        ConfigState after,
        string application,
        string seenIn,
        Scope changed,
        HashSet<Scope> affected
    )
    {
        var environment =
            changed.Environment == ConfigNames.DefaultEnvironment
                ? seenIn
                : after.Spelled(application, changed.Environment);
        IEnumerable<string> environments =
            environment == ConfigNames.DefaultEnvironment ? Environments(after, application) : [environment];
        affected.UnionWith(
            environments
                .SelectMany(one => NamesOf(after, application, one))
                .Where(name => Serves(after, changed, name) && Serves(after, new(application, seenIn), name))
                .Select(name => new Scope(application, name))
        );
        if (affected.Count > ConfigLimits.ScopesPerRelease)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"The release would affect more than {ConfigLimits.ScopesPerRelease} environments of applications.",
                    "targets",
                    "Publish the change for single environments, or give the server more memory."
                )
            );
        }
    }

    /// <summary>True if services that ask for the environment by this name get what is in the scope.</summary>
    private static bool Serves(ConfigState state, Scope scope, string name) =>
        scope.Environment == ConfigNames.DefaultEnvironment
        || scope.Environment == state.Spelled(scope.Application, name);

    /// <summary>
    /// The names of an environment that lead to different views. There are two if the application or one of its imports
    /// has both (<see cref="EnvironmentNames"/>). The other name does not count if everything
    /// in it is withdrawn.
    /// </summary>
    private static string[] NamesOf(ConfigState state, string application, string environment) =>
        EnvironmentNames.Twin(environment) is { } twin
        && ((string[])[ConfigNames.DefaultEnvironment, environment, twin])
            .SelectMany(one => Imported(state, application, one))
            .Prepend(application)
            .Any(one => state.Exists(one, environment) && state.IsPublished(one, twin))
            ? [environment, twin]
            : [environment];

    private static IEnumerable<string> Imported(ConfigState state, string application, string environment) =>
        state.Head(new(application, environment, ConfigNames.ImportsName, Labels.Empty)) is { Removed: false } head
            ? state.Imports(head).Select(static import => import.Application).Distinct()
            : [];

    /// <summary>
    /// The environments of the application and of what it imports. If there are none, the defaults serve everybody.
    /// An environment in which everything is withdrawn gets the defaults, like one that never existed.
    /// </summary>
    public static IEnumerable<string> Environments(ConfigState state, string application) =>
        Imported(state, application, ConfigNames.DefaultEnvironment)
            .Select(state.PublishedEnvironments)
            .Aggregate(state.PublishedEnvironments(application), StoredNames.Merge)
            .Where(static environment => environment != ConfigNames.DefaultEnvironment)
            .DefaultIfEmpty(ConfigNames.DefaultEnvironment);
}
