using System.Buffers;
using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Store;
using Concord.Tests.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Replica;

/// <summary>Tests calls that a follower forwards to the leader.</summary>
public sealed class LeaderCallsTests : IDisposable
{
    private const int Patience = 10;
    private const int ElectionWait = 3;
    private const int BytesMax = 1000;
    private static readonly MemberId Leader = new(2);

    private readonly SentMessages _network = new();
    private readonly WatchHub _watches;
    private readonly NodeCore _node;
    private readonly ReplicaCalls _calls;
    private readonly LeaderCalls _leader;

    public LeaderCallsTests()
    {
        var founders = Membership.Of(new(1), Leader);
        _node = new NodeCore(
            new(),
            new() { Id = new(1), Seed = 1 },
            new(default, new(LogIndex.Zero, Term.Zero, founders), default),
            new KeySpace()
        );
        _node.Receive(new RaftMessage.Heartbeat(Leader, _node.Id, new(1), LogIndex.Zero, 0));
        _watches = WatchHub.Stepped(
            _node.View,
            TimeProvider.System,
            Timeout.InfiniteTimeSpan,
            waitingMax: 1,
            skipsOnCatchUp: false
        );
        var options = new ReplicaOptions { Identity = new(1, 1, "n1") };
        _calls = new(new(_watches, _node.View, 0, new(NullLogger.Instance), options), options);
        _leader = new(_node, _calls, _network, Patience, BytesMax) { ElectionWaitTicks = ElectionWait };
    }

    public void Dispose() => _watches.Dispose();

    /// <summary>
    /// A connection is opened and lost within one turn. The commands that the turn has collected were not sent yet. So
    /// they are not lost and do not disturb the next ones.
    /// </summary>
    [Fact]
    public void Commands_that_were_only_collected_outlive_the_connection()
    {
        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _leader.ConnectionLost(Leader);
        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _leader.Flush();
        _leader.Retry();
        _leader.Flush();

        Assert.Equal(2, _calls.Count);
        Assert.Equal(
            2,
            _network.Messages.OfType<PeerMessage.Propose>().SelectMany(message => message.Numbers).Distinct().Count()
        );
    }

    /// <summary>Renewing a lease twice does no harm. A command that is sent twice may be applied twice.</summary>
    [Fact]
    public void Without_an_answer_a_renewal_is_asked_for_again_and_a_command_is_not()
    {
        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        Begin(ReplicaRequest<long?>.Of(RequestKind.KeepAlive, default, new LeaseId(7)));
        _leader.Flush();

        _leader.ConnectionLost(Leader);
        _leader.Retry();
        _leader.Flush();

        Assert.Equal(1, _calls.Count);
        Assert.Equal(2, _network.Messages.OfType<PeerMessage.LeaseCall>().Count());
        Assert.Single(_network.Messages.OfType<PeerMessage.Propose>());
    }

    /// <summary>
    /// A leader becomes silent right after its election. In one turn, this member gives it up and tells its callers
    /// that the outcome is unknown. A command that arrived in this turn was not sent yet, so it must not fail.
    /// </summary>
    [Fact]
    public void A_command_outlives_the_turn_in_which_the_leader_is_given_up()
    {
        _leader.LeaderChanged();
        for (var tick = 1; tick < Patience; tick++)
        {
            _leader.Tick();
        }

        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _node.ReportConnectionRefused(Leader);
        _leader.Tick();
        _leader.Flush();
        Assert.Empty(_network.Messages);

        _node.Receive(new RaftMessage.Heartbeat(Leader, _node.Id, new(2), LogIndex.Zero, 0));
        _leader.Retry();
        _leader.Flush();
        Assert.Single(_network.Messages.OfType<PeerMessage.Propose>());
    }

    [Fact]
    public void A_leader_refuses_commands_while_its_unapplied_ones_would_store_too_much()
    {
        var group = new NodeGroup(1, 2, 3);
        group.Elect(1);
        var leader = new LeaderCalls(group[1], _calls, _network, Patience, BytesMax);
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new CompactCommand(1), command);

        Assert.True(IsAppended());
        Assert.True(IsAppended());
        Assert.False(IsAppended());
        group.Settle();
        Assert.True(IsAppended());

        bool IsAppended()
        {
            var before = group[1].LastIndex;
            var request = ReplicaRequest<CommandResult>.Of(RequestKind.Propose, command.WrittenMemory, default);
            (request.ExtraBytes, request.Deadline) = (BytesMax, 1);
            leader.Begin(_calls.Add(request), request);
            _calls.TimeOut(now: 2, StoreFailures.NoLeaderInTime);
            return group[1].LastIndex > before;
        }
    }

    [Fact]
    public async Task Without_a_leader_a_command_waits_out_an_election_and_is_then_refused_and_never_sent()
    {
        _node.ReportConnectionRefused(Leader);
        var write = ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default);
        var answer = write.WaitAsync(default).AsTask();
        Begin(write);
        Tick(ElectionWait);
        Assert.Equal(1, _calls.Count);

        Tick(1);
        Assert.Equal(0, _calls.Count);
        _calls.Complete();
        Assert.Equal(StoreFailure.NoLeader, (await Assert.ThrowsAsync<StoreException>(() => answer)).Failure);

        _node.Receive(new RaftMessage.Heartbeat(Leader, _node.Id, new(2), LogIndex.Zero, 0));
        _leader.LeaderChanged();
        _leader.Flush();
        Assert.Empty(_network.Messages.OfType<PeerMessage.Propose>());
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void A_member_that_is_cut_off_waits_again_only_when_another_one_has_connected(bool connects, int waiting)
    {
        _node.ReportConnectionRefused(Leader);
        Tick(ElectionWait + 1);
        if (connects)
        {
            _leader.Connected(Leader);
        }

        Begin(ReplicaRequest<KeySpaceView>.Of(RequestKind.Read, default, default));
        Tick(1);

        Assert.Equal(waiting, _calls.Count);
    }

    /// <summary>The leader may have got it, so its caller must not be told to repeat it.</summary>
    [Fact]
    public void A_command_that_was_sent_is_not_refused_when_the_leader_is_lost()
    {
        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _leader.Flush();
        _node.ReportConnectionRefused(Leader);

        Tick(ElectionWait + 1);

        Assert.Equal(1, _calls.Count);
    }

    [Fact]
    public void Without_a_leader_calls_that_have_timed_out_are_forgotten()
    {
        _node.ReportConnectionRefused(Leader);
        foreach (var deadline in (long[])[1, 2, 3])
        {
            var read = ReplicaRequest<KeySpaceView>.Of(RequestKind.Read, default, default);
            read.Deadline = deadline;
            Begin(read);
        }

        _calls.TimeOut(now: 2, StoreFailures.NoLeaderInTime);
        _leader.Tick();

        Assert.Equal(1, _leader.Postponed);
    }

    /// <summary>This member's key space does not grow meanwhile, so its quota would never stop the writes.</summary>
    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Commands_wait_while_too_many_that_have_timed_out_are_not_applied_here(bool isReplaced, bool isReplyLate)
    {
        var first = ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[BytesMax + 1], default);
        first.Deadline = 1;
        Begin(first);
        _leader.Flush();
        var sent = Assert.Single(_network.Messages.OfType<PeerMessage.Propose>());
        _calls.TimeOut(now: isReplyLate ? 2 : 0, StoreFailures.NoLeaderInTime);
        _leader.Tick();
        _leader.Receive(new PeerMessage.Proposed(sent.Numbers, RequestOutcome.Done, new(1), new(1)));
        _calls.TimeOut(now: 2, StoreFailures.NoLeaderInTime);

        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _leader.Flush();
        Assert.Single(_network.Messages.OfType<PeerMessage.Propose>());

        LogEntry[] entries = [new(new(1), new(1), EntryKind.Empty, default)];
        _node.Receive(
            isReplaced
                ? new RaftMessage.Heartbeat(Leader, _node.Id, new(2), LogIndex.Zero, 0)
                : new RaftMessage.AppendEntries(Leader, _node.Id, new(1), LogIndex.Zero, Term.Zero, entries, new(1))
        );
        _node.Persisted(_node.TakeEffects().Writes[^1].Sequence);
        _node.TakeEffects();
        _leader.Retry();
        _leader.Flush();
        Assert.Equal(2, _network.Messages.OfType<PeerMessage.Propose>().Count());
    }

    /// <summary>The earlier leader was frozen, and still believes that it leads when it wakes up.</summary>
    [Fact]
    public void The_late_reply_of_an_earlier_leader_does_not_hold_back_the_commands_for_the_present_one()
    {
        _node.Receive(new RaftMessage.Heartbeat(Leader, _node.Id, new(2), LogIndex.Zero, 0));
        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _leader.Flush();
        var sent = Assert.Single(_network.Messages.OfType<PeerMessage.Propose>());
        _leader.Receive(new PeerMessage.Proposed(sent.Numbers, RequestOutcome.Done, new(1), new(2)));

        _leader.Receive(new PeerMessage.Proposed([-1, -2], RequestOutcome.Done, new(5), new(1)));

        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _leader.Flush();
        Assert.Equal(2, _network.Messages.OfType<PeerMessage.Propose>().Count());
    }

    [Fact]
    public void After_a_command_without_a_reply_further_ones_wait_until_the_leader_answers()
    {
        var first = ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default);
        first.Deadline = 1;
        Begin(first);
        _leader.Flush();
        _calls.TimeOut(now: 2, StoreFailures.NoLeaderInTime);
        for (var tick = 0; tick <= Patience; tick++)
        {
            _leader.Tick();
        }

        Begin(ReplicaRequest<CommandResult>.Of(RequestKind.Propose, new byte[1], default));
        _leader.Flush();
        Assert.Single(_network.Messages.OfType<PeerMessage.Propose>());

        // The first question may be lost too.
        var repeated = _network.Messages.OfType<PeerMessage.LeaseCall>().ElementAt(1);
        _leader.Receive(new PeerMessage.LeaseReply(repeated.Number, RequestOutcome.Done, null));
        _leader.Flush();
        Assert.Equal(2, _network.Messages.OfType<PeerMessage.Propose>().Count());
    }

    /// <summary>If the transfer fails, this leader ends the leases whose time has run out meanwhile.</summary>
    [Fact]
    public void A_leader_renews_leases_while_it_transfers_its_leadership()
    {
        var group = new NodeGroup(1, 2, 3);
        group.Elect(1);
        group.Propose(1, new LeaseGrantCommand(new(7), 1));
        group.Settle();
        group.TickAll(5);
        group.CutOff.Add(3);
        Assert.Equal(TransferResult.Started, group[1].TransferLeadership(new(3)));

        var renewal = ReplicaRequest<long?>.Of(RequestKind.KeepAlive, default, new LeaseId(7));
        new LeaderCalls(group[1], _calls, _network, Patience, BytesMax).Begin(_calls.Add(renewal), renewal);
        group.Settle();
        group.TickAll(10);

        Assert.True(group[1].TransferTarget.IsNone);
        Assert.NotNull(group[1].View.LeaseTtl(new(7)));
    }

    private void Tick(int count)
    {
        for (var tick = 0; tick < count; tick++)
        {
            _leader.Tick();
        }
    }

    private void Begin(ReplicaRequest request) => _leader.Begin(_calls.Add(request), request);
}
