using System.Runtime.CompilerServices;
using Concord.Checks;
using Concord.Tests.Client;

namespace Concord.Tests.Registry;

public sealed class FairPlacesTests
{
    /// <summary>
    /// A check of an instance that hangs takes the whole timeout, and somebody may have registered thousands of them.
    /// </summary>
    [Fact]
    public async Task A_user_with_many_waiting_calls_does_not_delay_others()
    {
        var places = new FairPlaces(2);
        for (var i = 0; i < 100; i++)
        {
            Assert.Equal(i < 2, places.EnterAsync("greedy", default).IsCompleted);
        }

        var other = places.EnterAsync("other", default);
        places.Leave();
        places.Leave();

        await other.WaitAsync(Wait.Bound);
    }

    [Fact]
    public async Task Cancelled_waiters_do_not_stay_in_the_queue()
    {
        var places = new FairPlaces(1);
        await places.EnterAsync("a", default);
        var source = WaitAndCancel(places);

        await Wait.UntilAsync(
            () =>
            {
                GC.Collect();
                return !source.IsAlive;
            },
            "nothing refers to the cancelled call"
        );

        Assert.False(places.HasWaitingBesides("a"));

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference WaitAndCancel(FairPlaces places)
        {
            using var over = new CancellationTokenSource();
            _ = places.EnterAsync("b", over.Token);
            over.Cancel();
            return new(over);
        }
    }

    [Fact]
    public async Task A_cancelled_waiter_gets_no_place()
    {
        var places = new FairPlaces(1);
        await places.EnterAsync("a", default);
        using var over = new CancellationTokenSource();
        var late = places.EnterAsync("b", over.Token);
        await over.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => late);

        places.Leave();

        Assert.True(places.EnterAsync("a", default).IsCompletedSuccessfully);
        Assert.False(places.EnterAsync("b", default).IsCompleted);
    }
}
