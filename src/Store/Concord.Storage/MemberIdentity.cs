namespace Concord.Storage;

/// <summary>
/// The member that a data directory belongs to. Every file names it, so that a file of another member is noticed.
/// </summary>
public sealed record MemberIdentity(ulong ClusterId, ulong MemberId, string Name)
{
    /// <summary>
    /// The cluster was founded with a default retention for its key history. False for older and restored data, whose
    /// users may rely on the whole history.
    /// </summary>
    public bool HasDefaultRetention { get; init; }
}
