using System.CommandLine;
using Concord.Cli.Errors;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Regions;

/// <summary><c>--all-regions</c> of publish and rollback.</summary>
internal sealed class AllRegionsOption : Option<bool>
{
    public AllRegionsOption()
        : base("--all-regions") =>
        Description =
            "Publish in all regions. Exits with 1 if a region refuses the release, and with 5 if a region has "
            + "not answered";

    /// <summary>Ask before the release is made: this fails without regions, and without the root role.</summary>
    public async Task<bool> IsSetAsync(Invocation call, CancellationToken stop) =>
        call.Get(this) && (await call.Client.Regions.ListAsync(stop)).Count == 0
            ? throw new CommandException(
                ExitCode.Usage,
                "This cluster shares nothing with other regions, so nothing is published.",
                "Add a region first: concord region add NAME URL --here NAME. Or leave out --all-regions."
            )
            : call.Get(this);

    /// <summary>Makes what is already published here the release of all regions.</summary>
    public static async Task SpreadAsync(Invocation call, ReleaseTarget[] targets, CancellationToken stop)
    {
        foreach (var target in targets.DistinctBy(static one => (one.Application, one.Environment)))
        {
            try
            {
                await call.Client.Regions.SpreadReleaseAsync(target.Application, target.Environment, stop);
            }
            catch (ConcordException error)
            {
                throw new CommandException(
                    error is ConcordServerException refused ? ServerErrors.ExitCodeOf(refused) : ExitCode.Unavailable,
                    $"Nothing new is published here, and {target.Application}/{target.Environment} "
                        + $"is not the release of all regions: {error.Message}",
                    error is ConcordServerException { Code: "invalid_request" or "unknown_environment" or "too_large" }
                        ? "Leave out --all-regions. Make the change in each of the other regions."
                        : "Repeat the command when the other regions answer."
                );
            }
        }

        (call.WantsJson ? call.ErrorScreen : call.Screen).Line(
            "What is published here is the release of all regions now."
        );
    }
}
