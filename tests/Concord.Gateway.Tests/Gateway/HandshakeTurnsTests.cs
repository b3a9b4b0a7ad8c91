using Concord.Gateway.Admission;

namespace Concord.Tests.Gateway;

public sealed class HandshakeTurnsTests
{
    [Fact]
    public async Task A_turn_lasts_while_the_reader_works()
    {
        var (turns, stop) = (new HandshakeTurns(1), TestContext.Current.CancellationToken);
        var read = new TaskCompletionSource<int>();
        var working = WorkAsync();
        read.SetResult(1);

        var (cancelled, next) = await working;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.Equal(3, await next);

        async Task<(Task<int>, Task<int>)> WorkAsync()
        {
            await turns.AfterAsync(new(read.Task), "a", stop).ConfigureAwait(false);

            // Only a read that still waits for its turn can be cancelled.
            using var timeLimit = new CancellationTokenSource();
            var waiting = turns.AfterAsync(new(2), "b", timeLimit.Token);
            timeLimit.Cancel();
            ((IAsyncResult)waiting).AsyncWaitHandle.WaitOne();
            return (waiting, turns.AfterAsync(new(3), "b", stop));
        }
    }
}
