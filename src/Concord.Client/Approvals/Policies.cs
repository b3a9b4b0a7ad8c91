using Concord.Client.Configs;

namespace Concord.Client.Approvals;

/// <summary>What a change needs before it reaches some environments. All policies that match apply.</summary>
/// <param name="Pattern">APP/ENV. A <c>*</c> stands for any characters.</param>
/// <param name="Approvals">How many people must approve.</param>
/// <param name="Approvers">USER or role:ROLE. Empty is everybody with the right to approve.</param>
/// <param name="Strategy">The required rollout strategy, or empty.</param>
/// <param name="Freezes">Windows such as <c>Fri 16:00..Mon 08:00</c>.</param>
/// <param name="TimeZone">The IANA zone of the windows.</param>
public sealed record PublishPolicy(
    string Pattern,
    int Approvals,
    IReadOnlyList<string> Approvers,
    string Strategy,
    IReadOnlyList<string> Freezes,
    string TimeZone
)
{
    /// <summary>The defaults and the minimum of the required rollout. Null if they are those of the strategy.</summary>
    public RolloutSettings? Rollout { get; init; }

    /// <summary>Turning a flag off needs no approval and no rollout, and ignores freezes.</summary>
    public bool AllowsFlagOff { get; init; }

    /// <summary>A release that locks instances or roles of services out is refused.</summary>
    public bool RefusesLockOuts { get; init; }
}

/// <summary>New settings of a <see cref="PublishPolicy"/>. Null keeps one, and an empty value clears it.</summary>
public sealed record PolicyEdit
{
    public int? Approvals { get; init; }

    public IReadOnlyList<string>? Approvers { get; init; }

    public string? Strategy { get; init; }

    /// <summary>An empty list or zero clears one setting.</summary>
    public RolloutSettings? Rollout { get; init; }

    public IReadOnlyList<string>? Freezes { get; init; }

    public string? TimeZone { get; init; }

    public bool? AllowsFlagOff { get; init; }

    public bool? RefusesLockOuts { get; init; }

    /// <summary>Allows a list of approvers or freezes that is not empty to lack present entries.</summary>
    public bool Force { get; init; }
}
