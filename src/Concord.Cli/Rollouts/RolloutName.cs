using System.CommandLine;
using System.Globalization;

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
        return page.Rollouts is [var newest]
            ? newest.Release
            : throw new CommandException(ExitCode.NotFound, $"{text} has no rollout.", "See 'concord rollout list'.");
    }
}
