using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// A switch in a misspelt application or environment reports success, and leaves production as it is. It is not
/// refused, because pipelines set the flags of an environment before they publish it.
/// </summary>
internal static class FlagEnvironment
{
    private const int NamesListed = 10;

    /// <summary>
    /// An environment exists if the application or one of its imports has it, or if a connected instance asks for it.
    /// The first application, and the first environment of one, cannot be confused with another.
    /// </summary>
    /// <returns>Null if the names give no reason for a warning.</returns>
    public static async Task<string?> WarningAsync(
        ConfigReleases releases,
        ConfigPath path,
        CancellationToken cancellation
    )
    {
        // The census asks all members, so a switch in a stored environment does not wait for it.
        if (await releases.Store.ReadAsync(state => IsStored(state, path), cancellation))
        {
            return null;
        }

        List<string> connected = [];
        if (await releases.Pipeline.TakeCensusAsync(releases.Store) is { } census)
        {
            var instances = census.Of(view => view.Application == path.Application).Where(static one => !one.IsRefused);
            connected.AddRange(instances.Select(static one => one.View.Environment).Distinct());
        }

        return await releases.Store.ReadAsync(state => Warning(state, path, connected), cancellation);
    }

    private static bool IsStored(ConfigState state, ConfigPath path)
    {
        var spelled = state.Spelled(path);
        state.Rights.RequireEdit(spelled);
        return state.Exists(path.Application, spelled.Environment)
            || IsAmong(StoredEnvironments(state, path.Application), path);
    }

    private static string? Warning(ConfigState state, ConfigPath path, List<string> connected)
    {
        var application = path.Application;
        var known = StoredEnvironments(state, application).Union(connected).ToList();
        if (known.Count == 0)
        {
            var applications = state.VisibleApplications();
            return applications.Any()
                ? Describe(state, $"'{application}' is a new application", application, applications)
                : null;
        }

        if (IsAmong(known, path) || known is [ConfigNames.DefaultEnvironment])
        {
            return null;
        }

        var text = Describe(
            state,
            $"'{path.Environment}' is a new environment of '{application}'",
            path.Environment,
            known.Where(one => one != ConfigNames.DefaultEnvironment && state.Rights.MayReadSome(application, one))
        );
        var settings = new ViewKey(application, path.Environment, [ConfigNames.DefaultName], Labels.Empty);
        return ViewLayers.Of(state, settings).WithholdsImports()
            ? $"{text} Once it is published, services that ask for it start with the imported settings alone."
            : text;
    }

    /// <summary>Empty if the application does not exist.</summary>
    private static List<string> StoredEnvironments(ConfigState state, string application) =>
        state.EnvironmentsWithDrafts(application).ToList() is [_, ..] own
            ? [.. own.Union(AffectedScopes.Environments(state, application))]
            : [];

    private static bool IsAmong(List<string> environments, ConfigPath path) =>
        environments.Exists(one =>
            path.Environment == ConfigNames.DefaultEnvironment
            || path.Environment == one
            || path.Environment == EnvironmentNames.Twin(one)
        );

    private static string Describe(ConfigState state, string news, string name, IEnumerable<string> existing)
    {
        var first = existing.Take(NamesListed + 1).ToList();
        var listed = string.Join(", ", first.Take(NamesListed)) + (first.Count > NamesListed ? " and others" : "");
        var text = first.Count == 0 ? $"{news}." : $"{news}, beside {listed}.";
        return NearestName.Of(name, existing, state.Checkpoint) is { } nearest
            ? $"{text} Did you mean '{nearest}'?"
            : text;
    }
}
