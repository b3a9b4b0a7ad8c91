using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>Prints the impact of a change in the same form for every command.</summary>
internal static class ImpactReport
{
    private const string RestartStrategy = "restart";

    /// <summary>It goes to standard error, as warnings do. What a question has shown is not repeated.</summary>
    /// <param name="warnings">Those of the response. They include those of the impact.</param>
    public static void Write(Invocation call, ChangeImpact? impact, IEnumerable<string> warnings)
    {
        call.Host.Out.Flush();
        PublishReport.Warn(call, Others(impact, warnings).Where(call.Told.Add));
        var lines = (impact?.Lines ?? []).Where(one => one.IsWarning || !call.WantsJson);
        foreach (var line in lines.Where(one => call.Told.Add(one.Text)))
        {
            call.ErrorScreen.Line(
                line.IsWarning ? new Ink("warning: ", Palette.Warning) : Ink.Dim("impact:  "),
                Visible.Of(line.Text)
            );
            if (line.Remedy.Length > 0)
            {
                call.ErrorScreen.Line("         ", Ink.Dim(Visible.Of(line.Remedy)));
            }
        }

        if (impact?.Unconfirmed is [_, ..] words && NeedsText(words) is var needs && call.Told.Add(needs))
        {
            PublishReport.Warn(call, [needs]);
        }
    }

    public static string NeedsText(IEnumerable<string> words) =>
        $"Publishing this needs --confirm {string.Join(',', words)}.";

    /// <summary>The warnings that are no part of the impact.</summary>
    public static IEnumerable<string> Others(ChangeImpact? impact, IEnumerable<string> warnings) =>
        warnings.Where(one => impact?.Lines.Any(line => one.StartsWith(line.Text, StringComparison.Ordinal)) != true);

    /// <summary>The strategy for keys that need a restart, if there are such keys and the person wants it.</summary>
    public static async Task<string?> OfferRestartsAsync(Invocation call, ChangeImpact? impact, CancellationToken stop)
    {
        if (StrategyFor(impact) is not { } strategy)
        {
            return null;
        }

        Write(call, impact, []);
        return await Question.AskAsync(call, $"Roll it out with the strategy '{strategy}'?", stop) ? strategy : null;
    }

    /// <summary>Null if any strategy tests the change.</summary>
    public static string? StrategyFor(ChangeImpact? impact) => impact?.RestartInstances > 0 ? RestartStrategy : null;
}
