namespace Concord.Raft;

/// <summary>
/// The log holds a configuration that this program cannot read: a newer one wrote it. Without it the member would count
/// the wrong voters, so it must stop.
/// </summary>
public sealed class UnknownMembershipException(LogIndex index)
    : Exception($"the membership in log entry {index} cannot be read");
