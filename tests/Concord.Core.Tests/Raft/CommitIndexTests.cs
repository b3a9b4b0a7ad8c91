using Concord.Raft;
using static Concord.Tests.Raft.SingleCore;

namespace Concord.Tests.Raft;

/// <summary>When the leader tells the followers its commit index.</summary>
public sealed class CommitIndexTests
{
    private const int Group = 8;

    private readonly SingleCore _leader = Of(3, options => options with { HeartbeatTicks = 5 }).BecomeSettledLeader();

    [Fact]
    public void Under_heavy_load_it_waits_for_the_next_entries()
    {
        var group = CommitGroupBeforeAnotherEntry();

        _leader.Core.Propose(new byte[1]);
        var sent = _leader.Run();

        Assert.Equal([2UL, 3UL], Told(sent, group));
        Assert.All(sent, message => Assert.Equal(1, Assert.IsType<RaftMessage.AppendEntries>(message).Entries.Length));
    }

    [Fact]
    public void The_wait_ends_when_all_entries_are_committed()
    {
        CommitGroupBeforeAnotherEntry();
        var last = _leader.Core.LastIndex;

        Assert.Equal([2UL, 3UL], Told(Acknowledge(last), last));
    }

    [Fact]
    public void It_waits_as_long_as_the_host_expects_commands()
    {
        var group = Propose(Group);
        _leader.Core.ExpectCommands(true);
        Assert.Empty(Acknowledge(group));

        _leader.Core.ExpectCommands(false);

        Assert.Equal([2UL, 3UL], Told(_leader.Run(), group));
    }

    [Fact]
    public void The_wait_ends_at_the_next_tick_and_a_later_group_waits_again()
    {
        var group = CommitGroupBeforeAnotherEntry();

        Assert.Equal([2UL, 3UL], Told(_leader.Tick(), group));
        CommitGroupBeforeAnotherEntry();
    }

    [Fact]
    public void Few_entries_do_not_wait()
    {
        var few = Propose(Group - 1);
        Propose(1);

        Assert.Equal([2UL, 3UL], Told(Acknowledge(few), few));
    }

    [Fact]
    public void A_member_whose_caller_waits_is_told_at_once_until_it_knows_that_entry()
    {
        var group = Propose(Group);
        _leader.Core.ReportAwaited(Peer(3), group);
        Propose(1);

        Assert.Equal([3UL], Told(Acknowledge(group), group));
        CommitGroupBeforeAnotherEntry();
    }

    [Fact]
    public void A_member_that_reads_is_told_at_once_although_it_has_not_acknowledged_the_entries()
    {
        var group = CommitGroupBeforeAnotherEntry();
        var term = _leader.Core.Term;

        var round = _leader.Receive(new RaftMessage.ReadIndex(Peer(3), Me, term, 1, 1)).OfType<RaftMessage.Heartbeat>();
        var sent = _leader.Receive(new RaftMessage.HeartbeatResponse(Peer(2), Me, term, round.First().ReadRound));

        Assert.Equal(group, Assert.Single(sent.OfType<RaftMessage.ReadIndexResponse>()).Index);
        Assert.Equal([3UL], Told(sent, group));
    }

    [Fact]
    public void A_change_of_members_does_not_wait()
    {
        Propose(Group);
        var change = _leader.Core.ProposeMembership(new([new(MemberChangeKind.AddLearner, Peer(4))])).FirstIndex;
        Propose(1);

        Assert.Equal([2UL, 3UL], Told(Acknowledge(change), change));
    }

    [Fact]
    public void The_entries_of_the_former_leader_do_not_wait()
    {
        var leader = Of(5, hardState: At(1), logTerms: [.. Enumerable.Repeat(1L, Group)]).BecomeLeader();
        var first = leader.Core.LastIndex;
        leader.Core.Propose(new byte[1]);
        leader.Receive(leader.Accept(Peer(2), first));

        Assert.Equal([2UL, 3UL], Told(leader.Receive(leader.Accept(Peer(3), first)), first));
    }

    private static IEnumerable<ulong> Told(List<RaftMessage> sent, LogIndex commit) =>
        sent.OfType<RaftMessage.AppendEntries>().Where(one => one.Commit == commit).Select(one => one.To.Value);

    private LogIndex CommitGroupBeforeAnotherEntry()
    {
        var group = Propose(Group);
        Propose(1);
        Assert.Empty(Acknowledge(group));
        Assert.Equal(group, _leader.Core.CommitIndex);
        return group;
    }

    private LogIndex Propose(int count)
    {
        _leader.Core.Propose([.. Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[1], count)]);
        _leader.Run();
        return _leader.Core.LastIndex;
    }

    private List<RaftMessage> Acknowledge(LogIndex index) => _leader.Receive(_leader.Accept(Peer(2), index));
}
