namespace Concord.Node;

/// <summary>
/// Rules that a replica breaks on purpose, so that tests can check that the simulator finds the bugs.
/// <c>BrokenRules</c> does the same for Raft. Each rule stands for a real bug that no simulation noticed.
/// </summary>
[Flags]
internal enum BrokenNodeRules
{
    None = 0,

    /// <summary>
    /// A caller gets the outcome "superseded" as soon as a later leader has appended an entry at the same index.
    /// </summary>
    SettlesByAppend = 1,

    /// <summary>A backup cannot begin while a snapshot is being installed.</summary>
    ExportsByLog = 2,

    /// <summary>
    /// The expiry of a lease is proposed although the lease was revoked, and may have been granted again.
    /// </summary>
    ExpiresRevoked = 4,

    /// <summary>
    /// A single voter answers reads without a read round, although there are learners that acknowledge writes.
    /// </summary>
    ReadsAloneBesideLearners = 8,
}
