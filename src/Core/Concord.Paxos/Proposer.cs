namespace Concord.Paxos;

public enum ChangeOutcome
{
    /// <summary>A majority has stored the value.</summary>
    Done,

    /// <summary>
    /// Another proposer won and nothing was written. Try again after a random pause that increases each time.
    /// </summary>
    Contended,

    /// <summary>
    /// The value may have been written, or may still be written later. Read the register before you repeat the change,
    /// or make the change depend on a version.
    /// </summary>
    Unknown,
}

/// <param name="Value">The value of the register after the change. Only valid with
/// <see cref="ChangeOutcome.Done"/>.</param>
public readonly record struct ChangeResult(ChangeOutcome Outcome, RegisterValue Value);

/// <summary>
/// Changes one register that is stored by several acceptors. The algorithm is CASPaxos (Rystsov, "Replicated State
/// Machines without logs"). It has no leader and no log. Any proposer can change the register while a majority of the
/// acceptors answers.
/// </summary>
/// <remarks>
/// It makes one change at a time. It has no clock: the caller decides how long to wait, and then calls
/// <see cref="GiveUp"/>.
/// </remarks>
/// <param name="id">A unique id for this run. No other run of any proposer may use it.</param>
public sealed class Proposer(ulong id, Quorums quorums)
{
    private readonly Dictionary<int, AcceptorAnswer> _answers = [];
    private Func<RegisterValue, byte[]?>? _change;
    private ProposerRequest? _request;
    private ulong _counter;

    /// <summary>
    /// The value that this proposer wrote last, and the ballot that the acceptors have promised it for the next change.
    /// Null if another proposer may have interfered.
    /// </summary>
    private (Ballot Next, RegisterValue Value)? _own;

    /// <summary>Builds in a fault on purpose, for tests.</summary>
    internal bool KeepsOwnAfterLoss { get; init; }

    /// <summary>
    /// Tells the proposer what the caller already knows about the register. If other proposers have used it, the next
    /// change then avoids a request that would fail with an unknown outcome.
    /// </summary>
    /// <param name="promised">A ballot that some acceptor has promised.</param>
    /// <param name="version">A version that the register has had.</param>
    public void Observe(Ballot promised, long version)
    {
        _counter = Math.Max(_counter, promised.Counter);
        if (_own is var (next, value) && (promised > next || version > value.Version))
        {
            _own = null;
        }
    }

    /// <summary>Starts a change. Send the returned request to all acceptors.</summary>
    /// <param name="change">Computes the new content from the present value. It returns null to keep the value, as a
    /// read does. It may be called more than once, and also for values that never become final.</param>
    public ProposerRequest Begin(Func<RegisterValue, byte[]?> change)
    {
        if (_request is not null)
        {
            throw new InvalidOperationException("The previous change has not ended.");
        }

        _change = change;
        return _own is var (next, value) ? Accept(next, value) : Ask(new ProposerRequest.Prepare(NextBallot()));
    }

    /// <summary>Takes the answer of an acceptor. Answers may be lost, late, repeated or in any order.</summary>
    /// <returns>
    /// The next request for all acceptors, or the result of the change. Both are null while answers are missing.
    /// </returns>
    public (ProposerRequest? Request, ChangeResult? Result) Receive(int acceptor, AcceptorAnswer answer)
    {
        if (answer is AcceptorAnswer.Refused refused)
        {
            _counter = Math.Max(_counter, refused.Newest.Counter);
        }

        if (_request is null || answer.Ballot != _request.Ballot || !IsAnswerTo(_request, answer))
        {
            return default;
        }

        if (answer is AcceptorAnswer.Refused)
        {
            // If one acceptor refuses the value, the others may still accept it.
            return (
                null,
                End(new(_request is ProposerRequest.Prepare ? ChangeOutcome.Contended : ChangeOutcome.Unknown, default))
            );
        }

        _answers[acceptor] = answer;
        return _request switch
        {
            ProposerRequest.Prepare when _answers.Count >= quorums.Prepare => (Accept(_request.Ballot, Newest()), null),
            ProposerRequest.Accept accept when _answers.Count >= quorums.Accept => (null, Succeed(accept)),
            _ => default,
        };
    }

    /// <summary>Ends the change because too few acceptors have answered.</summary>
    public ChangeResult GiveUp() =>
        _request is null
            ? throw new InvalidOperationException("No change is in progress.")
            : End(new(_request is ProposerRequest.Prepare ? ChangeOutcome.Contended : ChangeOutcome.Unknown, default));

    private static bool IsAnswerTo(ProposerRequest request, AcceptorAnswer answer) =>
        answer is AcceptorAnswer.Refused || request is ProposerRequest.Prepare == answer is AcceptorAnswer.Promised;

    private ProposerRequest Accept(Ballot ballot, RegisterValue present)
    {
        // A read writes the value again. Otherwise it could return a value that only a minority has, and that is gone
        // later.
        var value = _change!(present) is { } data ? new RegisterValue(present.Version + 1, data) : present;
        return Ask(new ProposerRequest.Accept(ballot, value, NextBallot()));
    }

    private ProposerRequest Ask(ProposerRequest request)
    {
        _answers.Clear();
        return _request = request;
    }

    private RegisterValue Newest() =>
        _answers.Values.Cast<AcceptorAnswer.Promised>().MaxBy(static promise => promise.Source)!.Value;

    private ChangeResult Succeed(ProposerRequest.Accept accept)
    {
        var result = End(new(ChangeOutcome.Done, accept.Value));
        _own = (accept.Next, accept.Value);
        return result;
    }

    /// <summary>
    /// After a failure, the promised ballot must not be used again, because one ballot could then have two values.
    /// </summary>
    private ChangeResult End(ChangeResult result)
    {
        _request = null;
        _change = null;
        if (!KeepsOwnAfterLoss)
        {
            _own = null;
        }

        return result;
    }

    private Ballot NextBallot() => new(++_counter, id);
}
