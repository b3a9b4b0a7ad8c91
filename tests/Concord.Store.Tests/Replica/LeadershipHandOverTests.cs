using Concord.Raft;
using Concord.Replica;
using Concord.Tests.Node;

namespace Concord.Tests.Replica;

public sealed class LeadershipHandOverTests
{
    /// <summary>
    /// The target of a transfer does not win its election, and a third member does. The operator must not be told that
    /// the target leads. A server that stops accepts any other leader.
    /// </summary>
    [Theory]
    [InlineData(3, 3, true)]
    [InlineData(3, 2, false)]
    [InlineData(0, 2, true)]
    public async Task A_transfer_has_succeeded_when_the_target_leads(ulong target, ulong next, bool hasSucceeded)
    {
        var group = new NodeGroup(1, 2, 3);
        group.Elect(1);
        var handOver = new LeadershipHandOver(group[1]);
        var done = new TaskCompletionSource<TransferResult?>();

        handOver.Start(new(target), done);
        handOver.CheckProgress();
        Assert.False(done.Task.IsCompleted);
        group[1].Receive(new RaftMessage.Heartbeat(new(next), new(1), group[1].Term.Next, LogIndex.Zero, 0));
        handOver.CheckProgress();

        Assert.True(done.Task.IsCompleted);
        Assert.Equal(hasSucceeded ? TransferResult.Started : null, await done.Task);
    }
}
