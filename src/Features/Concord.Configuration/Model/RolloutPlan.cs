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

    // The record of a rollout repeats its plan, and is written often.
    private const int StepsMax = 20;
    private const int GatesMax = 8;

    private static readonly OrderedDictionary<string, RolloutPlan> ByName = new()
    {
        ["restart"] = Of(5 * Minute, "10%", "50%") with { Restarts = true, TimeoutMs = 5 * Minute },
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
        var named = Named(strategy.Length > 0 ? strategy : "canary");
        RequestText.CheckLength(given.Service, ConfigLimits.AuthorCharacters, "plan.service");
        if (given.TolerancePercent is < 0 or > 50)
        {
            throw Invalid($"{given.TolerancePercent}% is not a tolerance.", "plan.tolerance_percent", "Give 0 to 50.");
        }

        if (given.Steps.Count > StepsMax || given.Gates.Count > GatesMax)
        {
            throw Invalid($"A rollout has at most {StepsMax} steps and {GatesMax} gates.", "plan", "Leave some out.");
        }

        return given with
        {
            Restarts = given.Restarts || named.Restarts,
            Steps = given.Steps.Count > 0 ? CheckSteps(given.Steps) : named.Steps,
            BakeMs = given.BakeMs == 0 ? named.BakeMs : CheckTime(given.BakeMs, "plan.bake_ms"),
            TimeoutMs = given.TimeoutMs == 0 ? named.TimeoutMs : CheckTime(given.TimeoutMs, "plan.timeout_ms"),
            Gates = [.. given.Gates.Select(static gate => gate.Checked())],
        };
    }

    /// <summary>True if the plan has the steps of a strategy, and is at least as careful.</summary>
    public bool Satisfies(string strategy) =>
        Named(strategy) is var named
        && Steps.SequenceEqual(named.Steps)
        && (Restarts || !named.Restarts)
        && BakeMs >= named.BakeMs
        && TolerancePercent <= named.TolerancePercent;

    public override string ToString() =>
        $"{string.Join(", ", Steps)} with {BakeMs / 1000} s of bake time each{(Restarts ? ", after restarts" : "")}";

    internal static ConfigException Invalid(string message, string field, string remedy) =>
        new(new ConfigError(ConfigErrorCode.InvalidRequest, message, field, remedy));

    private static RolloutPlan Of(long bakeMs, params string[] steps) =>
        new([.. steps, Everybody], bakeMs, TimeoutMs: 2 * Minute, TolerancePercent: 0, Service: "", Gates: []);

    private static List<string> CheckSteps(IReadOnlyList<string> texts)
    {
        var steps = texts.Select(RolloutStep.Parse).ToList();
        if (steps[^1] is not RolloutStep.Share { Percent: 100 })
        {
            steps.Add(new RolloutStep.Share(100));
        }

        var shares = steps.OfType<RolloutStep.Share>().ToList();
        return shares.Zip(shares.Skip(1)).All(static pair => pair.First.Percent < pair.Second.Percent)
            ? [.. steps.Select(static step => step.ToString())]
            : throw Invalid(
                "The shares of the steps do not grow.",
                "plan.steps",
                "Each share includes the earlier steps, and 100 comes last: 10,50,100."
            );
    }

    private static long CheckTime(long ms, string field) =>
        ms is >= 1_000 and <= 24 * 60 * Minute
            ? ms
            : throw Invalid($"{ms} ms is too short or too long.", field, "Give a time from a second to a day.");
}
