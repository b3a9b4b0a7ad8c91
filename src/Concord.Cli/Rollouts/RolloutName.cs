using System.CommandLine;
using System.Globalization;
using Concord.Cli.Config;
using Concord.Client;
using Concord.Client.Configs;
using Grpc.Core;

namespace Concord.Cli.Rollouts;

/// <summary>Names a rollout by its number, or by its environment.</summary>
internal sealed class RolloutName : Argument<string>
{
    public RolloutName()
        : base("ROLLOUT") => Description = "Its number, or APP/ENV for the newest one there";

    public async Task<long> FindAsync(Invocation call, CancellationToken stop)
    {
        var text = call.Get(this);
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return number;
        }

        if (text.Split('/') is not [{ Length: > 0 } application, { Length: > 0 } environment])
        {
            throw new CommandException(ExitCode.Usage, $"'{text}' names no rollout.", "Give its number, or APP/ENV.");
        }

        var page = await call.Client.Rollouts.ListAsync(application, environment, limit: 1, cancellationToken: stop);
        if (page.Rollouts is not [{ State: RolloutPhase.Running or RolloutPhase.Paused }])
        {
            PublishReport.Warn(call, await OthersAsync(call, application, environment, stop));
        }

        return page.Rollouts is [var newest]
            ? newest.Release
            : throw new CommandException(ExitCode.NotFound, $"{text} has no rollout.", "See 'concord rollout list'.");
    }

    /// <summary>Otherwise an abort of an ended rollout would look as if it had stopped the one of an import.</summary>
    private static async Task<string[]> OthersAsync(
        Invocation call,
        string application,
        string environment,
        CancellationToken stop
    )
    {
        try
        {
            var activity = await new Protocol.V1.Overview.OverviewClient(call.Client.Invoker).GetActivityAsync(
                new() { Application = application, Environment = environment },
                cancellationToken: stop
            );
            return
            [
                .. activity.Rollouts.Select(one =>
                    $"Rollout {one.Number} is still active in {application}/{environment}. Name it by its number."
                ),
            ];
        }
        catch (ConcordException error)
        {
            // Older servers and agents lack the method.
            return error is ConcordServerException { Status: StatusCode.Unimplemented }
                ? []
                : [$"The rollouts of imports are not known: {error.Message}"];
        }
    }
}
