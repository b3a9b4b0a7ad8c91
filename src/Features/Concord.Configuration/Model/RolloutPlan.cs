using System.Text.Json.Serialization;
using Concord.Documents.Model;

namespace Concord.Configuration.Model;

/// <summary>The steps and gates of a rollout.</summary>
/// <param name="Steps">The texts of <see cref="RolloutStep"/>s. The last one is 100%.</param>
/// <param name="BakeMs">How long all gates must pass in each step.</param>
/// <param name="TimeoutMs">How long canaries may take to apply the release, and a gate may have no data.</param>
/// <param name="TolerancePercent">The share of the canaries that may disconnect or become unhealthy.</param>
/// <param name="Service">The name in the registry; empty if it is that of the application.</param>
public sealed record RolloutPlan(
    IReadOnlyList<string> Steps,
    long BakeMs,
    long TimeoutMs,
    int TolerancePercent,
    string Service,
    IReadOnlyList<RemoteGate> Gates
)
{
    private const string Everybody = "100%";
    private const long Minute = 60_000;
    private const long UsualTimeoutMs = 2 * Minute;
    private const long ShortestMs = 1_000;

    // The record of a rollout repeats its plan, and is written often.
    private const int StepsMax = 20;
    private const int GatesMax = 8;

    private static readonly OrderedDictionary<string, RolloutPlan> ByName = new()
    {
        ["restart"] = Of(5 * Minute, "10%", "50%").WithRestarts(),
        ["canary"] = Of(5 * Minute, "10%", "50%"),
        ["linear"] = Of(5 * Minute, "20%", "40%", "60%", "80%"),
        ["all-at-once"] = Of(10 * Minute),
        ["quick"] = Of(10_000, "10%", "50%"),
    };

    /// <summary>The most careful one comes first.</summary>
    public static IReadOnlyList<string> Strategies => ByName.Keys;

    /// <summary>Canaries are workloads, and count only after the restart that they need.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Restarts { get; init; }

    /// <summary>After its bake time, a step waits for a person.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Manual { get; init; }

    /// <summary>A fleet that is being deployed, or whose servers have restarted, is back within this time.</summary>
    internal long ReturnMs => Math.Max(2 * Minute, TimeoutMs);

    /// <summary>What the request has named, so that a policy can give the rest. It is not stored.</summary>
    internal (string Strategy, RolloutSettings Settings)? Asked { get; init; }

    /// <exception cref="ConfigException">There is no such strategy.</exception>
    public static RolloutPlan Named(string strategy) =>
        ByName.GetValueOrDefault(strategy)
        ?? throw Invalid(
            $"There is no strategy '{ConfigNames.Shorten(strategy)}'.",
            "strategy",
            $"Use one of: {string.Join(", ", Strategies)}."
        );

    /// <summary>Checks the parts of a request. What is empty or 0 comes from the strategy.</summary>
    /// <exception cref="ConfigException">A part is not valid.</exception>
    public static RolloutPlan From(string strategy, RolloutPlan given)
    {
        RequestText.CheckLength(given.Service, ConfigLimits.AuthorCharacters, "plan.service");
        if (given.Gates.Count > GatesMax)
        {
            throw TooLong("plan");
        }

        var settings = RolloutSettings.None.Edited(
            new(given.Steps, given.BakeMs, given.TimeoutMs, given.TolerancePercent, given.Manual)
        );
        var plan = From(strategy, settings, "plan");
        return plan with
        {
            Restarts = given.Restarts || plan.Restarts,
            Service = given.Service,
            Gates = [.. given.Gates.Select(static gate => gate.Checked())],
        };
    }

    /// <param name="field">That of the settings in the request.</param>
    /// <exception cref="ConfigException">The strategy or a setting is not valid.</exception>
    public static RolloutPlan From(string strategy, RolloutSettings settings, string field)
    {
        var named = Named(strategy.Length > 0 ? strategy : "canary");

        // A person replaces the strategy's bake time. A policy puts its own back, from what was asked.
        var defaults = settings.Manual is true ? named with { BakeMs = ShortestMs } : named;
        return defaults.With(settings, field) with { Asked = (strategy, settings) };
    }

    /// <exception cref="ConfigException">A setting is not valid.</exception>
    public RolloutPlan With(RolloutSettings settings, string field = "rollout")
    {
        if (settings.TolerancePercent is < 0 or > 50)
        {
            throw Invalid(
                $"{settings.TolerancePercent}% is not a tolerance.",
                $"{field}.tolerance_percent",
                "Give 0 to 50."
            );
        }

        return this with
        {
            Steps = settings.Steps is [_, ..] steps ? CheckSteps(steps, field) : Steps,
            BakeMs = settings.BakeMs is { } bake ? CheckTime(bake, $"{field}.bake_ms") : BakeMs,
            TimeoutMs = settings.TimeoutMs is { } timeout ? CheckTime(timeout, $"{field}.timeout_ms") : TimeoutMs,
            TolerancePercent = settings.TolerancePercent ?? TolerancePercent,
            Manual = settings.Manual ?? Manual,
        };
    }

    /// <summary>A restart takes longer than a report, so the usual timeout grows.</summary>
    public RolloutPlan WithRestarts() =>
        this with
        {
            Restarts = true,
            TimeoutMs = TimeoutMs == UsualTimeoutMs ? 5 * Minute : TimeoutMs,
        };

    /// <summary>True if the plan has the required steps, and is as careful. A timeout passes no gate.</summary>
    public bool Satisfies(RolloutPlan required) =>
        Steps.SequenceEqual(required.Steps)
        && (Restarts || !required.Restarts)
        && (Manual || !required.Manual)
        && BakeMs >= required.BakeMs
        && TolerancePercent <= required.TolerancePercent;

    public override string ToString() =>
        $"{string.Join(", ", Steps)} with {BakeMs / 1000} s of bake time each{(Restarts ? ", after restarts" : "")}"
        + (Manual ? ", continued by a person" : "");

    internal static ConfigException Invalid(string message, string field, string remedy) =>
        new(new ConfigError(ConfigErrorCode.InvalidRequest, message, field, remedy));

    private static RolloutPlan Of(long bakeMs, params string[] steps) =>
        new([.. steps, Everybody], bakeMs, UsualTimeoutMs, TolerancePercent: 0, Service: "", Gates: []);

    private static ConfigException TooLong(string field) =>
        Invalid($"A rollout has at most {StepsMax} steps and {GatesMax} gates.", field, "Leave some out.");

    private static List<string> CheckSteps(IReadOnlyList<string> texts, string field)
    {
        // Checked steps are checked again, and have gained the last one.
        if (texts.Count(static text => text != Everybody) > StepsMax)
        {
            throw TooLong(field);
        }

        var steps = texts.Select(static text => RolloutStep.Parse(text ?? "")).ToList();
        if (steps[^1] is not RolloutStep.Share { Percent: 100 })
        {
            steps.Add(new RolloutStep.Share(100));
        }

        var shares = steps.OfType<RolloutStep.Share>().ToList();
        return shares.Zip(shares.Skip(1)).All(static pair => pair.First.Percent < pair.Second.Percent)
            ? [.. steps.Select(static step => step.ToString())]
            : throw Invalid(
                "The shares of the steps do not grow.",
                $"{field}.steps",
                "Each share includes the earlier steps, and 100 comes last: 10,50,100."
            );
    }

    private static long CheckTime(long ms, string field) =>
        ms is >= ShortestMs and <= 24 * 60 * Minute
            ? ms
            : throw Invalid($"{ms} ms is too short or too long.", field, "Give a time from a second to a day.");
}
