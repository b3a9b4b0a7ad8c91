namespace Concord.Raft;

/// <summary>
/// Rules of the protocol that a core breaks on purpose, one at a time, so that tests can check that the simulator finds
/// the bugs. A checker that never finds a fault proves nothing, and these rules cannot be broken from outside the core.
/// Only tests can set them.
/// </summary>
[Flags]
internal enum BrokenRules
{
    None = 0,

    /// <summary>
    /// Commits by counting replicas of an entry of an earlier term (against section 5.4.2, figure 8).
    /// </summary>
    CommitsEarlierTerms = 1,

    /// <summary>
    /// A flush that was in progress when the log was truncated counts for the new entries (see
    /// <see cref="PendingWrites"/>).
    /// </summary>
    CountsStaleFlushes = 2,

    /// <summary>Votes without comparing logs (against section 5.4.1).</summary>
    VotesForOlderLogs = 4,

    /// <summary>
    /// A leader answers linearizable reads without asking whether it still leads (against section 8).
    /// </summary>
    AnswersReadsAlone = 8,

    /// <summary>
    /// The target of a leadership transfer asks for pre-votes first (against thesis 3.10 and 9.6). Members that hear
    /// the leader refuse them, so no transfer succeeds.
    /// </summary>
    AsksBeforeTransfer = 16,
}
