using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Replica.Peers;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Replica;

public sealed class StateCheckTests
{
    [Fact]
    public void Only_a_majority_with_another_state_stops_a_member()
    {
        var founders = Membership.Of(new(1), new(2), new(3));
        var node = new NodeCore(
            new(),
            new() { Id = new(1), Seed = 1 },
            new(default, new(LogIndex.Zero, Term.Zero, founders), default),
            new KeySpace()
        );
        using var watches = WatchHub.Stepped(
            node.View,
            TimeProvider.System,
            Timeout.InfiniteTimeSpan,
            waitingMax: 1,
            skipsOnCatchUp: false
        );
        var events = new ReplicaLog(NullLogger.Instance);
        var shared = new ReplicaSharedState(watches, node.View, 0, events, new() { Identity = new(1, 1, "n1") });
        shared.Publish(node);
        var check = new StateCheck(shared, new SentMessages(), node.Id, events, static work => work());
        Assert.Equal(StoreError.None, node.View.HashState(node.View.Revision, out var mine));

        // Of the two members with a hash, one is wrong, and it is not known which.
        Tell(2);
        check.HashIfReached(node.View, node.AppliedIndex);
        Assert.False(shared.HasFailed);

        Tell(3);
        Assert.True(shared.HasFailed);

        void Tell(ulong member) =>
            check.Receive(
                new PeerMessage.StateHash(
                    node.AppliedIndex,
                    node.View.Revision,
                    node.View.CompactedRevision,
                    node.View.Auth.Changes,
                    mine + 1
                )
                {
                    From = new(member),
                }
            );
    }
}
