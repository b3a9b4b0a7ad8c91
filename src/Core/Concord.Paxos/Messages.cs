namespace Concord.Paxos;

/// <summary>A request of a proposer to the acceptors of a register.</summary>
public abstract record ProposerRequest(Ballot Ballot)
{
    /// <summary>Phase 1: asks an acceptor to refuse all lower ballots and to return its value.</summary>
    public sealed record Prepare(Ballot Ballot) : ProposerRequest(Ballot);

    /// <summary>Phase 2: asks an acceptor to store this value.</summary>
    /// <param name="Next">A ballot that the acceptor promises at the same time. If no other proposer interferes, the
    /// next change then needs one round instead of two.</param>
    public sealed record Accept(Ballot Ballot, RegisterValue Value, Ballot Next) : ProposerRequest(Ballot);
}

/// <param name="Ballot">The ballot of the request.</param>
public abstract record AcceptorAnswer(Ballot Ballot)
{
    /// <param name="Source">The ballot of <paramref name="Value"/>, or none if nothing was ever written.</param>
    public sealed record Promised(Ballot Ballot, Ballot Source, RegisterValue Value) : AcceptorAnswer(Ballot);

    public sealed record Accepted(Ballot Ballot) : AcceptorAnswer(Ballot);

    /// <param name="Newest">The ballot that won. The next attempt needs a higher one.</param>
    public sealed record Refused(Ballot Ballot, Ballot Newest) : AcceptorAnswer(Ballot);
}
