using System.Buffers;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Tests.Node;

namespace Concord.Tests.Replica;

/// <summary>Tests how a leader takes the commands of other members.</summary>
public sealed class ForwardedCommandsTests
{
    private readonly NodeGroup _group = new(1, 2, 3);
    private readonly SentMessages _network = new();

    [Fact]
    public void A_user_who_fills_the_room_of_the_leader_leaves_some_for_other_users()
    {
        _group.Elect(1);
        var (large, other) = (Put("busy", 1 << 20), Put("other", 1 << 20));
        var count = (int)(new RaftOptions { Id = new(1), Seed = 1 }.MaxUncommittedBytes >> 20);
        var busy = Enumerable.Repeat(large, count).ToArray();

        var taken = busy.Count(command => Forward(command) is [RequestOutcome.Done]);

        Assert.InRange(taken, count * 3 / 4, count * 7 / 8);
        Assert.Equal([RequestOutcome.Overloaded, RequestOutcome.Done], Forward(large, other));

        // The share is given back.
        _group.Settle();
        Assert.Equal(taken, busy.Count(command => Forward(command) is [RequestOutcome.Done]));
    }

    [Fact]
    public void Under_heavy_load_only_the_member_that_has_forwarded_commands_learns_of_their_commit_at_once()
    {
        _group.Elect(1);
        Forward([.. Enumerable.Repeat(Put("user", 1), 20)]);
        var last = _group[1].LastIndex;
        var network = new Queue<RaftMessage>();
        _group.MemberOf(1).Perform(network);
        while (network.TryDequeue(out var append))
        {
            _group.MemberOf(append.To.Value).Receive(append);
        }

        // This command is never committed, so the load goes on.
        _group.Propose(1, NodeDriver.Put("later", "1"));
        _group.Loses = message => message is RaftMessage.AppendEntriesResponse answer && answer.Index > last;
        _group.Settle();

        Assert.Equal((last, last), (_group[1].CommitIndex, _group[2].CommitIndex));
        Assert.Equal(last.Value - 20, _group[3].CommitIndex.Value);
    }

    private static ReadOnlyMemory<byte> Put(string user, int bytes)
    {
        var output = new ArrayBufferWriter<byte>();
        var put = new PutOperation("k"u8.ToArray(), new byte[bytes]);
        CommandCodec.Encode(new WriteCommand(put) { Caller = new Caller(user, 1) }, output);
        return output.WrittenMemory;
    }

    /// <summary>Sends the commands in one message, and returns the outcome of each.</summary>
    private RequestOutcome[] Forward(params ReadOnlyMemory<byte>[] commands)
    {
        // Commands need none of the other parts.
        var handler = new PeerMessageHandler(_group[1], null!, null!, _network, null!, null!, null!, null!, null!);
        var numbers = Enumerable.Range(0, commands.Length).Select(static i => (long)i).ToArray();
        _network.Messages.Clear();
        handler.Receive(new PeerMessage.Propose(numbers, commands) { From = new(2) });
        var replies = _network.Messages.OfType<PeerMessage.Proposed>().ToArray();
        return [.. numbers.Select(number => replies.Single(reply => reply.Numbers.Contains(number)).Outcome)];
    }
}
