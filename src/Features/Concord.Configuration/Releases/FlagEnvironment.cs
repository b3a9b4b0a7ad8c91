using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <summary>
/// Refuses a flag in an environment that is not published. A switch under a misspelt name would report success and
/// leave production as it is. It would also let services start there with their imported settings alone.
/// </summary>
internal static class FlagEnvironment
{
    private const int NamesListed = 10;

    /// <param name="turnsOff">A kill switch begins no environment, and works wherever instances are connected.</param>
    /// <exception cref="ConfigException">The flag cannot be published there.</exception>
    public static async Task RequireAsync(
        ConfigReleases releases,
        ConfigPath path,
        bool turnsOff,
        CancellationToken cancellation
    )
    {
        var store = releases.Store;
        if (await store.ReadAsync(state => RefusalOf(state, path, turnsOff), cancellation) is not { } refusal)
        {
            return;
        }

        // The census asks all members, so a switch in a published environment does not wait for it.
        var census = await releases.Pipeline.TakeCensusAsync(store);
        if (!await store.ReadAsync(IsInUse, cancellation))
        {
            throw refusal;
        }

        bool IsInUse(ConfigState state) =>
            census is not null
            && census
                .Of(view => view.Application == path.Application && Reach.AreSame(view.Environment, path.Environment))
                .Any(static one => !one.IsRefused)
            && (turnsOff || !WithholdsImports(state, path));
    }

    private static ConfigException? RefusalOf(ConfigState state, ConfigPath path, bool turnsOff)
    {
        var (application, environment) = (path.Application, state.Spelled(path).Environment);
        state.Rights.RequireEdit(state.Spelled(path));
        if (state.IsPublished(application, environment))
        {
            return null;
        }

        var isNew = !state.PublishedEnvironments(application).Any();
        var known = isNew ? [] : AffectedScopes.Environments(state, application).ToList();
        if (known.Exists(one => Reach.AreSame(one, environment) || environment == ConfigNames.DefaultEnvironment))
        {
            return null;
        }

        var others = isNew
            ? state.VisibleApplications()
            : known.Where(one => one != ConfigNames.DefaultEnvironment && state.Rights.MayReadSome(application, one));
        var nearest = NearestName.Of(isNew ? application : environment, others, state.Checkpoint);
        if (!turnsOff && nearest is null && HasOnlyFlags(state, application))
        {
            return null;
        }

        var first = others.Take(NamesListed + 1).ToList();
        var target = $"{application}/{environment}";
        return Refusal.Of(
            isNew ? ConfigErrorCode.UnknownApplication : ConfigErrorCode.UnknownEnvironment,
            $"Nothing is published for {(isNew ? $"'{application}'" : target)}"
                + (first.Count == 0 ? "" : $", only for {string.Join(", ", first.Take(NamesListed))}")
                + (first.Count > NamesListed ? " and others." : ".")
                + (nearest is null ? "" : $" Did you mean '{nearest}'?"),
            (turnsOff && !isNew ? $"Services there get the flags of {application}/default. " : "")
                + "If the name is right, save the change as a draft (--draft), and publish that: "
                + $"'concord config publish {target} -m TEXT'.",
            "id"
        );
    }

    /// <summary>It has no settings to publish first, and no service depends on its environments.</summary>
    private static bool HasOnlyFlags(ConfigState state, string application) =>
        state.AllHeads(application).All(static head => head.Path.Name == FlagDocuments.Name)
        && !state.Importing(application).Any();

    private static bool WithholdsImports(ConfigState state, ConfigPath path) =>
        ViewLayers
            .Of(state, new(path.Application, path.Environment, [ConfigNames.DefaultName], Labels.Empty))
            .WithholdsImports();
}
