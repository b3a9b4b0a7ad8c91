namespace Concord.Storage;

/// <summary>
/// The member that a data directory belongs to. Every file names it, so that a file of another member is noticed.
/// </summary>
public sealed record MemberIdentity(ulong ClusterId, ulong MemberId, string Name);
