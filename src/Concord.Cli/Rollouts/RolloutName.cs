using System.CommandLine;
using System.Globalization;
using Concord.Client.Configs;

namespace Concord.Cli.Rollouts;

/// <summary>Names a rollout by its number, or by its environment.</summary>
internal sealed class RolloutName : Argument<string>
{
    public RolloutName()
        : base("ROLLOUT") => Description = "Its number, or APP/ENV for the newest one that reaches it";

    /// <param name="onlyReads">Only its number changes a rollout of defaults or imports, which others share.</param>
    public async Task<long> FindAsync(Invocation call, CancellationToken stop, bool onlyReads = false)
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
        if (page.Rollouts is not [var newest])
        {
            throw new CommandException(ExitCode.NotFound, $"{text} has no rollout.", "See 'concord rollout list'.");
        }

        return onlyReads || newest.Configurations.Any(IsOwn)
            ? newest.Release
            : throw new CommandException(
                ExitCode.Conflict,
                $"The newest rollout that reaches {text} is {newest.Release}, which changes its defaults or an import.",
                "Name the rollout by its number. See 'concord rollout list'."
            );

        // The server has matched the environment, which may have two names.
        bool IsOwn(ConfigurationPath path) =>
            path.Application.Equals(application, StringComparison.OrdinalIgnoreCase)
            && (path.Environment != "default" || environment.Equals("default", StringComparison.OrdinalIgnoreCase));
    }
}
