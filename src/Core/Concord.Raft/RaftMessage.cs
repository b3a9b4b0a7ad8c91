namespace Concord.Raft;

/// <summary>
/// A message between members: those of the paper (figures 2 and 13) and of the thesis (pre-vote 9.6, leadership
/// transfer 3.10, reads 6.4). <see cref="Term"/> is the sender's term unless a message says otherwise. Lost, repeated
/// and reordered messages are harmless.
/// </summary>
public abstract record RaftMessage
{
    private RaftMessage(MemberId from, MemberId to, Term term)
    {
        From = from;
        To = to;
        Term = term;
    }

    public MemberId From { get; init; }

    public MemberId To { get; init; }

    public Term Term { get; init; }

    /// <summary>A candidate asks for a vote (section 5.2).</summary>
    /// <param name="LastIndex">The candidate's last entry: voters refuse a log that is older than theirs
    /// (5.4.1).</param>
    /// <param name="Transfer">The leader asked for this election (<see cref="TimeoutNow"/>), so members vote although
    /// they still hear the leader.</param>
    public sealed record RequestVote(
        MemberId From,
        MemberId To,
        Term Term,
        LogIndex LastIndex,
        Term LastTerm,
        bool Transfer
    ) : RaftMessage(From, To, Term);

    public sealed record RequestVoteResponse(MemberId From, MemberId To, Term Term, bool Granted)
        : RaftMessage(From, To, Term);

    /// <summary>
    /// Asks whether the receiver would vote for the sender (thesis 9.6). It changes nothing on either side.
    /// <see cref="Term"/> is the term that the sender would start, not its current one.
    /// </summary>
    public sealed record RequestPreVote(MemberId From, MemberId To, Term Term, LogIndex LastIndex, Term LastTerm)
        : RaftMessage(From, To, Term);

    /// <summary>
    /// If granted, <see cref="Term"/> is that of the request. If refused, it is the sender's current term.
    /// </summary>
    public sealed record RequestPreVoteResponse(MemberId From, MemberId To, Term Term, bool Granted)
        : RaftMessage(From, To, Term);

    /// <summary>
    /// Entries of the leader's log (section 5.3). Without entries, the message probes the follower's log or tells the
    /// commit index.
    /// </summary>
    public sealed record AppendEntries(
        MemberId From,
        MemberId To,
        Term Term,
        LogIndex PreviousIndex,
        Term PreviousTerm,
        ReadOnlyMemory<LogEntry> Entries,
        LogIndex Commit
    ) : RaftMessage(From, To, Term);

    /// <summary>
    /// If accepted, the follower's durable log equals the leader's up to <see cref="Index"/>. If refused, the follower
    /// lacks the previous entry, <see cref="Index"/>. The two logs then agree up to <see cref="HintIndex"/> at most,
    /// where the follower's entry has the term <see cref="HintTerm"/> (section 5.3, last but one paragraph).
    /// </summary>
    public sealed record AppendEntriesResponse(
        MemberId From,
        MemberId To,
        Term Term,
        bool Accepted,
        LogIndex Index,
        LogIndex HintIndex,
        Term HintTerm
    ) : RaftMessage(From, To, Term);

    /// <summary>
    /// Tells that the sender still leads (section 5.2). It is a message of its own, so that it never waits for data or
    /// for a follower's flush.
    /// </summary>
    /// <param name="Commit">The commit index, but not above what the follower is known to hold.</param>
    /// <param name="ReadRound">The newest read round; 0 before the first.</param>
    public sealed record Heartbeat(MemberId From, MemberId To, Term Term, LogIndex Commit, ulong ReadRound)
        : RaftMessage(From, To, Term);

    /// <param name="ReadRound">The number from the heartbeat. It confirms that the sender followed the leader when the
    /// heartbeat arrived.</param>
    public sealed record HeartbeatResponse(MemberId From, MemberId To, Term Term, ulong ReadRound)
        : RaftMessage(From, To, Term);

    /// <summary>
    /// Sent when the follower needs entries that the leader no longer has (section 7). The message only names the
    /// snapshot. The host streams the data, or that of a newer snapshot, and gives the message to the receiving core
    /// when the data has arrived.
    /// </summary>
    public sealed record InstallSnapshot(MemberId From, MemberId To, Term Term, SnapshotMetadata Snapshot)
        : RaftMessage(From, To, Term);

    /// <summary>
    /// Asks the receiver to start an election now, because the leader transfers leadership to it (thesis 3.10).
    /// </summary>
    public sealed record TimeoutNow(MemberId From, MemberId To, Term Term) : RaftMessage(From, To, Term);

    /// <summary>A follower or learner asks for a read index for its own readers (thesis 6.4).</summary>
    /// <param name="Session">Identifies the run of the sender's process, which ignores answers to an earlier
    /// run.</param>
    /// <param name="Request">Never repeated within a session.</param>
    public sealed record ReadIndex(MemberId From, MemberId To, Term Term, ulong Session, ulong Request)
        : RaftMessage(From, To, Term);

    /// <param name="Index">Once the member that asked has applied this entry, its state is new enough for every reader
    /// of the request.</param>
    public sealed record ReadIndexResponse(
        MemberId From,
        MemberId To,
        Term Term,
        ulong Session,
        ulong Request,
        LogIndex Index
    ) : RaftMessage(From, To, Term);
}
