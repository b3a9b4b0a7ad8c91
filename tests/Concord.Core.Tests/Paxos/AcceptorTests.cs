using System.Text;
using Concord.Paxos;

namespace Concord.Tests.Paxos;

public sealed class AcceptorTests
{
    private static readonly RegisterValue Value = new(1, "red"u8.ToArray());

    [Fact]
    public void A_promise_refuses_older_attempts_and_tells_the_value()
    {
        var (state, _) = Acceptor.Answer(default, new ProposerRequest.Accept(new(3, 1), Value, new(4, 1)));
        var (promised, answer) = Acceptor.Answer(state, new ProposerRequest.Prepare(new(5, 2)));

        Assert.Equal(new AcceptorAnswer.Promised(new(5, 2), new(3, 1), Value), answer);
        Assert.Equal(
            new AcceptorAnswer.Refused(new(4, 9), new(5, 2)),
            Acceptor.Answer(promised, new ProposerRequest.Prepare(new(4, 9))).Answer
        );
        Assert.Equal(
            new AcceptorAnswer.Refused(new(4, 1), new(5, 2)),
            Acceptor.Answer(promised, new ProposerRequest.Accept(new(4, 1), Value, new(6, 1))).Answer
        );
    }

    [Fact]
    public void An_accepted_ballot_refuses_lower_ballots_too()
    {
        // This acceptor has accepted a value without a promise, because another majority had promised.
        var state = new AcceptorState(default, new(7, 1), Value);

        Assert.IsType<AcceptorAnswer.Refused>(Acceptor.Answer(state, new ProposerRequest.Prepare(new(6, 2))).Answer);
        Assert.IsType<AcceptorAnswer.Refused>(
            Acceptor.Answer(state, new ProposerRequest.Accept(new(6, 2), Value, new(8, 2))).Answer
        );
    }

    [Fact]
    public void A_repeated_request_changes_nothing()
    {
        var request = new ProposerRequest.Accept(new(3, 1), Value, new(4, 1));
        var (state, first) = Acceptor.Answer(default, request);
        var (again, second) = Acceptor.Answer(state, request);

        Assert.Equal((state, first), (again, second));
    }

    [Fact]
    public void The_bytes_of_ballots_are_in_their_order()
    {
        Ballot[] ballots = [new(0, 1), new(1, 0), new(1, 255), new(1, 256), new(256, 0), new(ulong.MaxValue, 1)];
        var bytes = ballots
            .Select(static ballot =>
            {
                var written = new byte[Ballot.Bytes];
                ballot.Write(written);
                return Encoding.Latin1.GetString(written);
            })
            .ToList();

        Assert.Equal(bytes.Order(StringComparer.Ordinal), bytes);
        Assert.Equal(ballots, ballots.Order());
        Assert.Equal(ballots, bytes.Select(static text => Ballot.Read(Encoding.Latin1.GetBytes(text))));
        Assert.Throws<FormatException>(static () => Ballot.Read("short"u8));
    }
}
