namespace Concord.Paxos;

/// <summary>
/// The state of one acceptor for one register. It must be durable before the answer is sent. An acceptor that has lost
/// its state must not answer under its old name again.
/// </summary>
/// <param name="Promised">Lower ballots are refused.</param>
/// <param name="Accepted">The ballot of the value.</param>
public readonly record struct AcceptorState(Ballot Promised, Ballot Accepted, RegisterValue Value);

/// <summary>The rules of an acceptor as functions of its state.</summary>
public static class Acceptor
{
    public static (AcceptorState State, AcceptorAnswer Answer) Answer(AcceptorState state, ProposerRequest request) =>
        request is ProposerRequest.Accept accept ? Accept(state, accept) : Prepare(state, request.Ballot);

    private static (AcceptorState State, AcceptorAnswer Answer) Prepare(AcceptorState state, Ballot ballot)
    {
        // The accepted ballot counts too, because the acceptor may have accepted it without a promise.
        var newest = state.Promised > state.Accepted ? state.Promised : state.Accepted;
        return ballot <= newest
            ? (state, new AcceptorAnswer.Refused(ballot, newest))
            : (state with { Promised = ballot }, new AcceptorAnswer.Promised(ballot, state.Accepted, state.Value));
    }

    private static (AcceptorState State, AcceptorAnswer Answer) Accept(
        AcceptorState state,
        ProposerRequest.Accept request
    )
    {
        if (request.Ballot == state.Accepted)
        {
            // A repeated request. A ballot has only one value.
            return (state, new AcceptorAnswer.Accepted(request.Ballot));
        }

        return request.Ballot < state.Promised || request.Ballot < state.Accepted
            ? (
                state,
                new AcceptorAnswer.Refused(
                    request.Ballot,
                    state.Promised > state.Accepted ? state.Promised : state.Accepted
                )
            )
            : (new(request.Next, request.Ballot, request.Value), new AcceptorAnswer.Accepted(request.Ballot));
    }
}
