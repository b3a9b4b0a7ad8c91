namespace Concord.Store;

/// <summary>The status of the server that answers.</summary>
/// <param name="MemberId">Unique among the servers that share the store.</param>
/// <param name="LeaderId">The leader, which does the work that only one server may do. 0 if there is none.</param>
public readonly record struct StoreStatus(
    ulong ClusterId,
    ulong MemberId,
    string MemberName,
    ulong LeaderId,
    long Term,
    long CommitIndex,
    long AppliedIndex,
    long SizeBytes,
    bool IsLearner
)
{
    public bool HasLeader => LeaderId != 0;

    /// <summary>
    /// True if this server cannot store even the changes that other servers make, because its disk is full or hangs, or
    /// because it waits long for its snapshot. It still hears the leader and renews leases, but its data gets older.
    /// </summary>
    public bool IsStalled { get; init; }

    /// <summary>True if new changes reach this server.</summary>
    public bool ReceivesChanges => HasLeader && !IsStalled;

    /// <summary>True if this server is the leader.</summary>
    public bool Leads => LeaderId == MemberId;
}
