using Concord.Node;
using Concord.Raft;

namespace Concord.Tests.Node;

/// <summary>If a store has the only vote, servers join and leave automatically.</summary>
public sealed class AbsentMembersTests
{
    private const int Long = 100;

    [Fact]
    public void A_server_that_is_not_heard_for_long_leaves_and_may_come_back_as_it_is()
    {
        var group = OnStore(1, 2, 3);
        group.CutOff.Add(3);
        group.TickAll(Long - 20);
        Assert.Equal([1, 2, 3], Servers(group));

        group.TickAll(40);
        Assert.Equal([1, 2], Servers(group));
        Assert.Empty(MemberDirectory.Of(group[1].AppliedMembership).Removed);

        group.CutOff.Clear();
        var answer = group.Change(1, [new(MemberChangeKind.AddLearner, new(3))], (3, NodeGroup.InfoOf(3)));
        Assert.Equal(RequestOutcome.Done, answer.Outcome);
        group.TickAll(20);
        Assert.Equal(group[1].AppliedIndex, group[3].AppliedIndex);
        Assert.Equal([1, 2, 3], Servers(group));
    }

    [Fact]
    public void In_a_full_list_the_one_that_is_absent_for_longest_makes_room()
    {
        var group = OnStore([.. Enumerable.Range(1, 30).Select(static id => (ulong)id)]);
        MemberChange[] add = [new(MemberChangeKind.AddLearner, new(31))];
        var refused = group.Change(1, add, (31, NodeGroup.InfoOf(31)));
        Assert.Contains("more than 31 members", refused.Reason, StringComparison.Ordinal);

        group.CutOff.Add(7);
        group.TickAll(15);
        group.CutOff.Add(5);
        group.TickAll(15);
        Assert.Equal(RequestOutcome.Done, group.Change(1, add, (31, NodeGroup.InfoOf(31))).Outcome);

        Assert.DoesNotContain(7, Servers(group));
        Assert.Contains(5, Servers(group));
        Assert.Contains(31, Servers(group));
    }

    [Fact]
    public void An_address_belongs_to_the_server_that_has_it_now()
    {
        var group = OnStore(1, 2, 3);
        MemberChange[] add = [new(MemberChangeKind.AddLearner, new(4))];
        var refused = group.Change(1, add, (4, NodeGroup.InfoOf(3)));
        Assert.Equal(RequestOutcome.InvalidChange, refused.Outcome);

        group.CutOff.Add(3);
        group.TickAll(15);
        Assert.Equal(RequestOutcome.Done, group.Change(1, add, (4, NodeGroup.InfoOf(3))).Outcome);
        Assert.Equal([1, 2, 4], Servers(group));

        // A server that is known may get another address too.
        group.CutOff.Add(2);
        group.TickAll(15);
        Assert.Equal(RequestOutcome.Done, group.Change(1, [], (1, NodeGroup.InfoOf(2))).Outcome);
        Assert.Equal([1, 4], Servers(group));
    }

    [Fact]
    public void Servers_with_votes_stay()
    {
        var group = new NodeGroup([1, 2, 3], static _ => new() { AbsenceTicks = Long });
        group.Elect(1);
        group.CutOff.Add(3);
        group.TickAll(3 * Long);
        Assert.Equal(3, group[1].AppliedMembership.Voters.Count);
    }

    private static NodeGroup OnStore(params ulong[] servers)
    {
        var group = new NodeGroup(servers, static _ => new() { AbsenceTicks = Long }, hasStore: true);
        group.Elect(1);
        return group;
    }

    private static int[] Servers(NodeGroup group) =>
        [.. group[1].AppliedMembership.Learners.Select(static server => (int)server.Value)];
}
