using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Tests.Node;

namespace Concord.Tests.Replica;

public sealed class RemovalMonitorTests
{
    private const int ElectionTicks = 10;

    private readonly NodeGroup _group = new(1, 2, 3);
    private readonly RemovalMonitor _watch;
    private MemberRemovedException? _removed;

    public RemovalMonitorTests()
    {
        _group.Elect(1);
        _watch = new(_group[3], ElectionTicks, error => _removed = error);
    }

    /// <summary>Member 1 was forced to continue alone although 2 and 3 are healthy, and 2 is restarting.</summary>
    [Fact]
    public void One_member_alone_removes_nobody()
    {
        LoseLeader();
        _watch.RemovedBy(new(1));
        Tick(100);
        Assert.Null(_removed);

        // Repeated messages still come from one member. And a member that accepts a connection does not count any more.
        _watch.RemovedBy(new(2));
        _watch.AcceptedBy(new(2));
        _watch.RemovedBy(new(1));
        Tick(100);
        Assert.Null(_removed);
    }

    [Fact]
    public void A_removal_is_believed_after_a_timeout_without_a_leader_if_the_rest_is_not_a_majority()
    {
        _watch.RemovedBy(new(1));
        _watch.RemovedBy(new(2));
        Tick(100);
        Assert.Null(_removed);

        LoseLeader();
        _watch.RemovedBy(new(1));
        _watch.RemovedBy(new(2));
        Tick(ElectionTicks - 1);
        Assert.Null(_removed);
        Tick(1);
        Assert.Contains(
            "member 3 has been permanently removed from the cluster, according to member 1 and member 2",
            _removed!.Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// Two members are removed in one step. They have the change in their logs, but nobody tells them that it was
    /// committed.
    /// </summary>
    [Fact]
    public void A_member_that_is_removed_with_others_believes_the_remaining_members()
    {
        _group.Loses = message =>
            message.From == new MemberId(1) && message is not RaftMessage.AppendEntries { Entries.Length: > 0 };
        _group[1]
            .ProposeMembership(
                _group.NextToken(),
                [new(MemberChangeKind.Remove, new(2)), new(MemberChangeKind.Remove, new(3))],
                JointMode.Auto,
                new Dictionary<MemberId, MemberInfo>()
            );
        _group.Settle();
        Assert.True(_group[3].Membership.IsJoint);
        Assert.False(_group[3].AppliedMembership.IsJoint);

        LoseLeader();
        _watch.RemovedBy(new(1));
        Tick(ElectionTicks);
        Assert.NotNull(_removed);
    }

    /// <summary>The store is away, and the operator has forced the first server to continue alone.</summary>
    [Fact]
    public void One_server_alone_removes_nobody_where_a_store_has_the_only_vote()
    {
        var membership = Membership.Of(new MemberId(MemberId.FirstStore)) with { Learners = [new(1), new(2), new(3)] };
        var node = new NodeCore(
            new(),
            new() { Id = new(3), Seed = 3 },
            RecoveredState.NewGroup(membership),
            new KeySpace()
        );
        var watch = new RemovalMonitor(node, ElectionTicks, error => _removed = error);

        watch.RemovedBy(new(1));
        Tick(watch, 100);
        Assert.Null(_removed);

        watch.RemovedBy(new(2));
        Tick(watch, ElectionTicks);
        Assert.NotNull(_removed);
    }

    private void LoseLeader()
    {
        _group.CutOff.Add(3);
        while (_group[3].HearsLeader)
        {
            _group[3].Tick();
        }
    }

    private void Tick(int count) => Tick(_watch, count);

    private static void Tick(RemovalMonitor watch, int count)
    {
        for (; count > 0; count--)
        {
            watch.Tick();
        }
    }
}
