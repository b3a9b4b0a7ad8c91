using Concord.Client.Approvals;
using Concord.Configuration.Model;
using Stored = Concord.Configuration.Approvals;

namespace Concord.Cli.AccessFiles;

/// <summary>Checks and compares the policies of access files.</summary>
internal static class PolicyRules
{
    public static string[] Fields { get; } =
    [
        "approvals",
        "approvers",
        "strategy",
        "steps",
        "bake",
        "manual",
        "gate-timeout",
        "tolerate",
        "freezes",
        "time-zone",
        "allow-flag-off",
        "refuse-lock-outs",
    ];

    /// <summary>The policy that demands nothing.</summary>
    public static PublishPolicy None(string pattern) => new(pattern, 0, [], "", [], "UTC");

    /// <summary>Runs the server's checks, and spells the policy as the server would list it.</summary>
    /// <exception cref="Documents.Model.ConfigException">It is not valid.</exception>
    public static PublishPolicy AsStored(PublishPolicy policy)
    {
        // A machine without time zones leaves that check to the server.
        var zone = TimeZoneInfo.TryFindSystemTimeZoneById("Europe/Berlin", out _) ? policy.TimeZone : "UTC";
        var pattern = ScopePattern.Parse(policy.Pattern, "pattern").ToString();
        var stored = new Stored.PublishPolicy(pattern, 0, [], "", [], zone).With(
            new(policy.Approvals, policy.Approvers, policy.Strategy, policy.Freezes, Rollout: SettingsOf(policy))
        );
        return policy with
        {
            Pattern = pattern,
            Approvers = stored.Approvers,
            Rollout = new()
            {
                Steps = stored.Rollout?.Steps,
                Bake = stored.Rollout?.BakeMs is null ? null : policy.Rollout!.Bake,
                GateTimeout = stored.Rollout?.TimeoutMs is null ? null : policy.Rollout!.GateTimeout,
                TolerancePercent = stored.Rollout?.TolerancePercent,
                Manual = stored.Rollout?.Manual,
            },
        };
    }

    /// <summary>Sets every field, so that the ones that the policy lacks are cleared.</summary>
    public static PolicyEdit EditFor(PublishPolicy policy) =>
        new()
        {
            Force = true,
            Approvals = policy.Approvals,
            Approvers = policy.Approvers,
            Strategy = policy.Strategy,
            Freezes = policy.Freezes,
            TimeZone = policy.TimeZone,
            AllowsFlagOff = policy.AllowsFlagOff,
            RefusesLockOuts = policy.RefusesLockOuts,
            Rollout = new()
            {
                Steps = policy.Rollout?.Steps ?? [],
                Bake = policy.Rollout?.Bake ?? TimeSpan.Zero,
                GateTimeout = policy.Rollout?.GateTimeout ?? TimeSpan.Zero,
                TolerancePercent = policy.Rollout?.TolerancePercent ?? 0,
                Manual = policy.Rollout?.Manual ?? false,
            },
        };

    /// <summary>The ways in which the second policy allows what the first one refuses.</summary>
    public static IEnumerable<string> Weakenings(PublishPolicy before, PublishPolicy after)
    {
        if (after.Approvals < before.Approvals)
        {
            yield return "it needs fewer approvals";
        }

        if (
            before.Approvers.Count > 0
            && (after.Approvers.Count == 0 || after.Approvers.Except(before.Approvers).Any())
        )
        {
            yield return "others may approve";
        }

        if (before.Strategy.Length > 0 && (after.Strategy.Length == 0 || !PlanOf(after).Satisfies(PlanOf(before))))
        {
            yield return "it allows a less careful rollout";
        }

        if (before.Freezes.Except(before.TimeZone == after.TimeZone ? after.Freezes : []).Any())
        {
            yield return "a freeze ends or moves";
        }

        var demands = (PublishPolicy one) => one.Approvals + one.Strategy.Length + one.Freezes.Count > 0;
        if (after.AllowsFlagOff && !before.AllowsFlagOff && demands(before))
        {
            yield return "turning a flag off becomes exempt";
        }

        if (before.RefusesLockOuts && !after.RefusesLockOuts)
        {
            yield return "it allows lock-outs";
        }
    }

    private static RolloutPlan PlanOf(PublishPolicy policy) =>
        RolloutPlan.Named(policy.Strategy).With(SettingsOf(policy));

    private static RolloutSettings SettingsOf(PublishPolicy policy) =>
        new(
            policy.Rollout?.Steps,
            (long?)policy.Rollout?.Bake?.TotalMilliseconds,
            (long?)policy.Rollout?.GateTimeout?.TotalMilliseconds,
            policy.Rollout?.TolerancePercent,
            policy.Rollout?.Manual
        );
}
