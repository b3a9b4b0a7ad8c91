using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

/// <summary>The sequence of figure 8 in the Raft paper, as the callers of a follower see it.</summary>
public sealed class FormerLeaderTests
{
    /// <summary>A caller that is told "superseded" repeats its command, which would then be applied twice.</summary>
    [Fact]
    public void Forwarded_commands_wait_for_a_former_leader_that_returns_and_commits_them()
    {
        var group = new NodeGroup(1, 2, 3);
        group.Elect(1);

        // Member 3 gets the answer of leader 1. The leader's entries reach nobody.
        group.CutOff.Add(1);
        var (_, first, term) = group[1]
            .ProposeFor([NodeDriver.Encode(NodeDriver.Put("a", "1")), NodeDriver.Encode(NodeDriver.Put("b", "1"))]);
        RequestToken[] forwarded = [group.NextToken(), group.NextToken()];
        group[3].Await(forwarded[0], first, term);
        group[3].Await(forwarded[1], first.Next, term);

        // Member 3 is elected and appends at the same places. Its entries reach nobody either.
        group.Loses = static message => message is RaftMessage.AppendEntries or RaftMessage.Heartbeat;
        group[2].ReportConnectionRefused(new(1));
        group[3].ReportConnectionRefused(new(1));
        group.Elect(3);
        var own = group.Propose(3, NodeDriver.Put("c", "1"));
        group.Settle();
        Assert.Equal(first.Next, group[3].LastIndex);
        Assert.Empty(group.MemberOf(3).Commands);

        // Member 1 returns and wins with the vote of member 2.
        group.Loses = static _ => false;
        group.CutOff.Clear();
        group.CutOff.Add(3);
        group.TickAll(100);
        Assert.True(group[1].IsLeading);
        group.CutOff.Clear();
        group.TickAll(5);

        Assert.Equal(
            [
                (forwarded[0], RequestOutcome.Done),
                (forwarded[1], RequestOutcome.Done),
                (own, RequestOutcome.Superseded),
            ],
            group.MemberOf(3).Commands.Select(answer => (answer.Token, answer.Outcome)).OrderBy(one => one.Token.Value)
        );
    }
}
