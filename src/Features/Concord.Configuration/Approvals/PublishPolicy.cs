using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Concord.Configuration.Model;
using Concord.Documents.Model;

namespace Concord.Configuration.Approvals;

/// <summary>What a change needs before it reaches some environments. All policies that match apply.</summary>
/// <param name="Pattern">A <see cref="ScopePattern"/>.</param>
/// <param name="Approvers">Users, and roles as <c>role:NAME</c>. Empty is everybody with the right to approve.</param>
/// <param name="Strategy">The required rollout strategy, or empty.</param>
public sealed record PublishPolicy(
    string Pattern,
    int Approvals,
    IReadOnlyList<string> Approvers,
    string Strategy,
    IReadOnlyList<string> Freezes,
    string TimeZone
)
{
    internal const string RolePrefix = "role:";

    private const int ApprovalsMax = 10;
    private const int ListCharacters = 4_000;

    /// <summary>Turning a flag off needs no approval and no rollout, and ignores freezes.</summary>
    public bool AllowsFlagOff { get; init; }

    /// <summary>A release that locks instances or roles of services out is refused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RefusesLockOuts { get; init; }

    /// <summary>The defaults and the minimum of the required rollout. Null if they are those of the strategy.</summary>
    public RolloutSettings? Rollout { get; init; }

    /// <summary>The freeze window that contains a time, with its zone. Null if there is none.</summary>
    internal string? FreezeAt(DateTimeOffset time) =>
        Freezes.FirstOrDefault(one => FreezeWindow.Parse(one).Contains(TimeZoneInfo.ConvertTime(time, Zone()).DateTime))
            is { } window
            ? $"{window} {TimeZone}"
            : null;

    /// <exception cref="ConfigException">The result is not valid.</exception>
    public PublishPolicy With(PolicyEdit edit)
    {
        PublishPolicy next = new(
            Pattern,
            edit.Approvals ?? Approvals,
            [.. (edit.Approvers ?? Approvers).Distinct()],
            edit.Strategy ?? Strategy,
            edit.Freezes ?? Freezes,
            edit.TimeZone ?? TimeZone
        )
        {
            AllowsFlagOff = edit.AllowsFlagOff ?? AllowsFlagOff,
            RefusesLockOuts = edit.RefusesLockOuts ?? RefusesLockOuts,
        };
        next.Check();
        return next with { Rollout = EditedRollout(next.Strategy, edit.Rollout ?? RolloutSettings.None) };
    }

    public string ETag() => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(ToString())), 0, 8);

    public override string ToString() =>
        $"approvals {Approvals}; approvers [{string.Join(", ", Approvers)}]; "
        + $"strategy [{Protocol.V1.RolloutText.Of(Strategy, $"{Rollout}")}]; "
        + $"freezes [{string.Join(", ", Freezes)}] {TimeZone}"
        + (AllowsFlagOff ? "; allows flag off" : "")
        + (RefusesLockOuts ? "; refuses lock-outs" : "");

    private RolloutSettings? EditedRollout(string strategy, RolloutSettings edit)
    {
        var kept = strategy.Length == 0 ? null : Rollout;
        var settings = (kept ?? RolloutSettings.None).Edited(edit);
        if (settings.IsEmpty)
        {
            return null;
        }

        if (strategy.Length == 0)
        {
            throw Refusal.Invalid(
                "The policy has settings for a rollout, but requires none.",
                "strategy",
                "Name a strategy too, such as canary, or leave the settings out."
            );
        }

        var plan = RolloutPlan.Named(strategy).With(settings);
        return settings with { Steps = settings.Steps is null ? null : plan.Steps };
    }

    private void Check()
    {
        RequestText.CheckLength(string.Join(',', Approvers), ListCharacters, "approvers");
        RequestText.CheckLength(string.Join(',', Freezes), ListCharacters, "freezes");
        if (Approvals is < 0 or > ApprovalsMax)
        {
            throw Refusal.Invalid(
                $"A policy cannot require {Approvals} approvals.",
                "approvals",
                $"Give 0 to {ApprovalsMax}."
            );
        }

        if (Approvers.Any(static one => string.IsNullOrWhiteSpace(one) || one == RolePrefix))
        {
            throw Refusal.Invalid("An approver has no name.", "approvers", "Write USER or role:ROLE.");
        }

        if (
            Approvers.Count > 0
            && Approvers.Count < Approvals
            && !Approvers.Any(static one => one.StartsWith(RolePrefix, StringComparison.Ordinal))
        )
        {
            throw Refusal.Invalid(
                "The policy requires more approvals than it has approvers.",
                "approvers",
                "Name more users, or a role."
            );
        }

        if (Strategy.Length > 0)
        {
            _ = RolloutPlan.Named(Strategy);
        }

        _ = Zone();
        foreach (var window in Freezes)
        {
            _ = FreezeWindow.Parse(window ?? "");
        }
    }

    /// <summary>The name becomes a file path, so it is checked first.</summary>
    private TimeZoneInfo Zone() =>
        TimeZone.Split('/').All(static part => part.Length is > 0 and < 64 && char.IsAsciiLetter(part[0]))
        && TimeZoneInfo.TryFindSystemTimeZoneById(TimeZone, out var zone)
            ? zone
            : throw Refusal.Invalid(
                $"This server does not know the time zone '{ConfigNames.Shorten(TimeZone)}'.",
                "time_zone",
                "Use an IANA name such as Europe/Berlin, and install tzdata on all members."
            );
}

/// <summary>Null keeps a setting, so adding a freeze window cannot drop the approvals.</summary>
public sealed record PolicyEdit(
    int? Approvals = null,
    IReadOnlyList<string>? Approvers = null,
    string? Strategy = null,
    IReadOnlyList<string>? Freezes = null,
    string? TimeZone = null,
    bool? AllowsFlagOff = null,
    bool? RefusesLockOuts = null,
    RolloutSettings? Rollout = null
);
