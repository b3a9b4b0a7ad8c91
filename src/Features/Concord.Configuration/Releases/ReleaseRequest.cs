using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;

namespace Concord.Configuration.Releases;

/// <summary>What a client says about the release that it wants to make.</summary>
/// <param name="DryRun">Plan the release, but do not write it.</param>
/// <param name="OwnOnly">Refuse instead of leaving out what others have drafted. A rollback has no drafts.</param>
/// <param name="IfPlan">
/// The mark of the plan that the client has seen. Any other plan is refused. If it is empty, any plan is accepted.
/// </param>
public sealed record ReleaseRequest(
    string Author,
    string Message,
    bool DryRun = false,
    bool OwnOnly = false,
    string IfPlan = ""
)
{
    /// <summary>A dry run also returns a <see cref="ReleasePreview"/>.</summary>
    public bool WithPreview { get; init; }

    /// <summary>Null gives the release to all instances at once.</summary>
    public RolloutPlan? Rollout { get; init; }

    /// <summary>The reason for skipping approvals, freezes and required rollouts; otherwise empty.</summary>
    public string Emergency { get; init; } = "";

    public Confirmations Confirmed { get; init; } = Confirmations.None;

    /// <summary>It turns a flag off, so it is committed before its impact is known, whatever would need that.</summary>
    public bool IsKillSwitch { get; init; }

    /// <summary>The other regions will get the release too.</summary>
    public bool IsForAllRegions { get; init; }

    /// <summary>For an adoption: how the release has passed the policies of its own region.</summary>
    public Clearance? OriginClearance { get; init; }

    /// <summary>The policies give the settings that its rollout leaves open.</summary>
    internal ReleaseRequest WithDefaults(ConfigState state, ChangeSet change) =>
        Rollout is not null && RequiredRollout.Of(Protection.Of(state, change.Paths)) is { } required
            ? this with
            {
                Rollout = required.Complete(Rollout),
            }
            : this;
}
