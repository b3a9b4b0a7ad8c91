using System.Text;
using Concord.Paxos;

namespace Concord.Tests.Paxos;

public sealed class ProposerTests
{
    private readonly AcceptorState[] _acceptors = new AcceptorState[3];

    [Fact]
    public void The_second_change_of_a_lone_proposer_takes_one_round()
    {
        var proposer = new Proposer(1, Quorums.Of(3));

        Assert.Equal((2, "a"), Change(proposer, "a", [0, 1]));
        Assert.Equal((1, "ab"), Change(proposer, "b", [1, 2]));
        Assert.Equal((2, "ab"), ChangeInTheEnd(new(2, Quorums.Of(3)), "", [0, 2]));
    }

    /// <summary>
    /// A value reaches only one acceptor, and the proposer gives up. If its next change used the same ballot, the
    /// ballot would have two values, and an acknowledged value could be lost.
    /// </summary>
    [Theory]
    [InlineData(false, "a23")]
    [InlineData(true, "a1")]
    public void An_acknowledged_value_is_not_taken_back_by_one_that_was_given_up(bool isBroken, string expected)
    {
        var proposer = new Proposer(1, Quorums.Of(3)) { KeepsOwnAfterLoss = isBroken };
        Change(proposer, "a", [0, 1, 2]);

        Deliver(proposer, proposer.Begin(Append("1")), [0]);
        Assert.Equal(ChangeOutcome.Unknown, proposer.GiveUp().Outcome);
        Change(proposer, "2", [1, 2]);

        var (_, text) = ChangeInTheEnd(new(2, Quorums.Of(3)), isBroken ? "" : "3", [0, 1]);
        Assert.Equal(expected, text);
    }

    [Fact]
    public void A_proposer_with_an_old_ballot_loses_and_wins_the_next_time()
    {
        var (early, late) = (new Proposer(2, Quorums.Of(3)), new Proposer(1, Quorums.Of(3)));
        for (var i = 0; i < 5; i++)
        {
            Change(early, "e", [0, 1, 2]);
        }

        var (_, result) = Deliver(late, late.Begin(Append("l")), [0, 1, 2]);
        Assert.Equal(ChangeOutcome.Contended, result!.Value.Outcome);
        Assert.Equal((2, "eeeeel"), Change(late, "l", [0, 1, 2]));
    }

    [Fact]
    public void A_proposer_that_knows_of_others_wastes_no_round()
    {
        var proposer = new Proposer(2, Quorums.Of(3));
        Change(proposer, "a", [0, 1, 2]);
        proposer.Observe(_acceptors[0].Promised, 1);
        Assert.Equal((1, "ab"), Change(proposer, "b", [0, 1, 2]));

        ChangeInTheEnd(new(1, Quorums.Of(3)), "c", [0, 1, 2]);
        proposer.Observe(_acceptors[0].Promised, 2);
        Assert.Equal((2, "abcd"), Change(proposer, "d", [0, 1, 2]));

        // Its own region was away, and has learned only the value since.
        proposer.Observe(Ballot.None, 5);
        Assert.IsType<ProposerRequest.Prepare>(proposer.Begin(Append("e")));
    }

    private static Func<RegisterValue, byte[]?> Append(string text) =>
        present => text.Length == 0 ? null : (byte[])[.. present.Data.Span, .. Encoding.UTF8.GetBytes(text)];

    /// <summary>Makes a change and returns the number of rounds and the value of the register.</summary>
    private (int Rounds, string Text) Change(Proposer proposer, string text, int[] reached)
    {
        var (rounds, result) = Deliver(proposer, proposer.Begin(Append(text)), reached);
        Assert.Equal(ChangeOutcome.Done, result!.Value.Outcome);
        return (rounds, Encoding.UTF8.GetString(result.Value.Value.Data.Span));
    }

    /// <summary>Like <see cref="Change"/>, for a proposer that must first learn the ballots of the others.</summary>
    private (int Rounds, string Text) ChangeInTheEnd(Proposer proposer, string text, int[] reached)
    {
        Assert.Equal(
            ChangeOutcome.Contended,
            Deliver(proposer, proposer.Begin(Append(text)), reached).Result!.Value.Outcome
        );
        return Change(proposer, text, reached);
    }

    private (int Rounds, ChangeResult? Result) Deliver(Proposer proposer, ProposerRequest? request, int[] reached)
    {
        var rounds = 0;
        ChangeResult? result = null;
        while (request is { } asked)
        {
            rounds++;
            request = null;
            foreach (var at in reached)
            {
                (_acceptors[at], var answer) = Acceptor.Answer(_acceptors[at], asked);
                var (next, ended) = proposer.Receive(at, answer);
                (request, result) = (next ?? request, ended ?? result);
            }
        }

        return (rounds, result);
    }
}
