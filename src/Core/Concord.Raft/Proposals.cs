namespace Concord.Raft;

/// <summary>Why a proposal was refused.</summary>
public enum ProposalRefusal
{
    None = 0,

    /// <summary>Propose to the leader (<see cref="RaftCore.Leader"/>), if there is one.</summary>
    NotLeader = 1,

    /// <summary>Leadership is being transferred. Propose to the next leader.</summary>
    Transferring = 2,

    /// <summary><see cref="RaftOptions.MaxUncommittedBytes"/> are waiting for a quorum or for the disk.</summary>
    Overloaded = 3,

    /// <summary>An entry is larger than <see cref="RaftOptions.MaxEntryBytes"/>.</summary>
    TooLarge = 4,

    /// <summary>
    /// The last change of membership is not committed yet, or this leader has not committed an entry of its own term.
    /// </summary>
    ChangePending = 5,

    /// <summary>The change of membership is not possible; see <see cref="ProposalResult.Reason"/>.</summary>
    InvalidChange = 6,
}

/// <summary>
/// Where the entries were appended, from <see cref="FirstIndex"/> on, or why they were not. An appended entry is not
/// committed yet, and another leader may still replace it. The applied entry is the proposed one if it has the same
/// index and term.
/// </summary>
/// <param name="Reason">A sentence for the user, if the refusal needs an explanation.</param>
public readonly record struct ProposalResult(ProposalRefusal Refusal, LogIndex FirstIndex, Term Term, string? Reason)
{
    public bool Accepted => Refusal == ProposalRefusal.None;

    internal static ProposalResult At(LogIndex first, Term term) => new(ProposalRefusal.None, first, term, null);

    internal static ProposalResult Refused(ProposalRefusal refusal, string? reason = null) =>
        new(refusal, default, default, reason);
}

/// <summary>The result of a request to transfer leadership.</summary>
public enum TransferResult
{
    Started = 0,
    NotLeader = 1,

    /// <summary>Only another voter can take over.</summary>
    NotAVoter = 2,

    /// <summary>The target leads already.</summary>
    AlreadyLeader = 3,
}
