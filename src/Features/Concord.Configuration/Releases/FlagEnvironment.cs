using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>A switch in a misspelt environment would report success, and leave production as it is.</summary>
internal static class FlagEnvironment
{
    /// <summary>
    /// An environment exists if the application or one of its imports has it, or if a connected instance asks for it.
    /// An application without any has nothing to confuse.
    /// </summary>
    /// <exception cref="ConfigException">The environment does not exist.</exception>
    public static async Task RequireAsync(ConfigReleases releases, ConfigPath path, CancellationToken cancellation)
    {
        var (application, environment) = (path.Application, path.Environment);
        var (known, rights) = await releases.Store.ReadAsync(Stored, cancellation);
        if (environment == ConfigNames.DefaultEnvironment || known.Exists(IsMeant))
        {
            return;
        }

        if (releases.TakeCensus is { } takeCensus)
        {
            releases.Store.Context?.ReleasePermit();
            known.AddRange((await takeCensus()).Of(application).Select(static one => one.View.Environment).Distinct());
        }

        known.RemoveAll(static one => one == ConfigNames.DefaultEnvironment);
        if (known.Count > 0 && !known.Exists(IsMeant))
        {
            var nearest = NearestName.Of(environment, known.Where(one => rights.MayReadSome(application, one)));
            throw Refusal.Of(
                ConfigErrorCode.UnknownEnvironment,
                $"The application '{application}' has no environment '{environment}'."
                    + (nearest is null ? "" : $" Did you mean '{application}/{nearest}'?"),
                $"Correct the name. To create the environment, use "
                    + $"'concord config put {application}/{environment} KEY=VALUE'.",
                "id.environment"
            );
        }

        bool IsMeant(string name) => name == environment || name == EnvironmentNames.Twin(environment);

        (List<string>, ConfigRights) Stored(ConfigState state)
        {
            state.Rights.RequireEdit(state.Spelled(path));
            return (
                state.Exists(application, state.Spelled(application, environment))
                    ? [environment]
                    :
                    [
                        .. state
                            .EnvironmentsWithDrafts(application)
                            .Union(AffectedScopes.Environments(state, application)),
                    ],
                state.Rights
            );
        }
    }
}
