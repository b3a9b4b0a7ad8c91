using Concord.Mvcc.Auth;

namespace Concord.Mvcc;

/// <summary>
/// A command for the key space, as it is in the log. All replicas apply the same commands in the same order and must
/// reach the same state. So everything that could differ between them (time, random numbers, new ids) is chosen by the
/// proposer and is a field of the command.
/// </summary>
public abstract record Command
{
    private protected Command() { }

    /// <summary>
    /// The user that the command is for. With null, access control refuses the command, unless the server proposed it
    /// itself.
    /// </summary>
    public Caller? Caller { get; init; }

    /// <summary>Goes into the audit log if the command succeeds; for a transaction, if its comparisons hold.</summary>
    public AuditEvent? Audit { get; init; }

    /// <summary>The version of the command's meaning, see <see cref="CommandCodec"/>.</summary>
    public byte Version { get; init; } = CommandCodec.WrittenVersion;
}

/// <summary>A put, a delete or a transaction.</summary>
public sealed record WriteCommand(Operation Operation) : Command
{
    /// <summary>The server has composed it, so it may be larger than a client's request. It is not encoded.</summary>
    public bool IsBulk { get; init; }
}

/// <summary>
/// Drops, for each key, all versions older than the newest one at or below <paramref name="Revision"/>.
/// </summary>
public sealed record CompactCommand(long Revision) : Command;

/// <param name="Lease">Chosen by the proposer, never zero.</param>
/// <param name="TtlSeconds">The granted time to live in seconds. The leader counts it down, not the key space.</param>
public sealed record LeaseGrantCommand(LeaseId Lease, long TtlSeconds) : Command;

/// <summary>Ends a lease and deletes its keys, in key order, in one revision.</summary>
public sealed record LeaseRevokeCommand(LeaseId Lease) : Command;

/// <summary>
/// Ends expired leases in the given order, each as <see cref="LeaseRevokeCommand"/> does. Leases that no longer exist
/// are skipped.
/// </summary>
public sealed record LeaseExpireCommand(IReadOnlyList<LeaseId> Leases) : Command;

/// <summary>Changes users or roles, or switches access control on or off.</summary>
public sealed record AuthCommand(AuthChange Change) : Command;
