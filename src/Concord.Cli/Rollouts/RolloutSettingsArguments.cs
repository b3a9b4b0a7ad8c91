using System.CommandLine;
using System.CommandLine.Parsing;
using Concord.Client.Configs;
using RolloutText = Concord.Protocol.V1.RolloutText;

namespace Concord.Cli.Rollouts;

/// <summary>The options that change a strategy, for a rollout, a review and a policy.</summary>
/// <param name="canClear">The command edits stored settings, which 'none' and 0 clear.</param>
internal sealed class RolloutSettingsArguments(bool canClear = false)
{
    private const string None = "none";
    private const string Manual = "manual";

    private readonly Option<string?> _steps = new("--steps")
    {
        HelpName = "STEP,…",
        Description =
            "Percentages, labels (track=canary), zone:NAME or instance:HOST+HOST. The last step is always 100"
            + (canClear ? $". '{None}' clears them" : ""),
    };
    private readonly Option<RolloutSettings?> _bake = new("--bake")
    {
        HelpName = $"TIME|{Manual}",
        Description =
            $"How long all gates must pass in each step. '{Manual}' waits for 'concord rollout continue', "
            + $"and '5m,{Manual}' for both"
            + (canClear ? ". 0 clears both" : ""),
        CustomParser = result => ParseBake(result, canClear),
    };
    private readonly Option<TimeSpan?> _timeout = TimeOption.Create(
        "--gate-timeout",
        "How long the canaries may take to apply the release, and how long a gate may go without data. "
            + (canClear ? "0 clears it" : "Default: 2m"),
        canClear
    );
    private readonly Option<long?> _tolerate = NumberOption.Create(
        "--tolerate",
        "PERCENT",
        "The share of the canaries that may disconnect or become unhealthy. Default: 0"
    );

    public IReadOnlyList<Option> All => [_steps, _bake, _timeout, _tolerate];

    /// <summary>Such as "canary (bake 60 s)".</summary>
    public static string Describe(string strategy, RolloutSettings? settings) =>
        RolloutText.Of(
            strategy,
            RolloutText.Of(
                settings?.Steps,
                settings?.Bake?.TotalMilliseconds,
                settings?.GateTimeout?.TotalMilliseconds,
                settings?.TolerancePercent,
                settings?.Manual
            )
        );

    /// <summary>Null if no option is given.</summary>
    public RolloutSettings? Of(Invocation call)
    {
        var settings = (call.Get(_bake) ?? new()) with
        {
            Steps = canClear && call.Get(_steps) is None ? [] : call.Get(_steps)?.Split(','),
            GateTimeout = call.Get(_timeout),
            TolerancePercent = call.Get(_tolerate) is { } percent ? int.CreateSaturating(percent) : null,
        };
        return settings == new RolloutSettings() ? null : settings;
    }

    private static RolloutSettings ParseBake(ArgumentResult result, bool canClear)
    {
        var parts = result.Tokens.Single().Value.Split(',');
        var times = Array.FindAll(parts, static part => part != Manual);
        var time = times.Length == 0 ? null : TimeOption.Parse(result, string.Join(',', times), "--bake", canClear);
        if (times.Length < parts.Length)
        {
            return new() { Bake = time, Manual = true };
        }

        return new() { Bake = time, Manual = time == TimeSpan.Zero ? false : null };
    }
}
