using System.Runtime.CompilerServices;
using Concord.Admission;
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
    public async Task Urgent_callers_get_every_second_place()
    {
        var places = new FairPlaces(1);
        await places.EnterAsync("busy", default);
        var waiting = "abcdXYZ".ToDictionary(name => places.EnterAsync($"{name}", char.IsUpper(name), default));
        var order = "";

        while (waiting.Count > 0)
        {
            places.Leave();
            waiting.Remove(await Task.WhenAny(waiting.Keys).WaitAsync(Wait.Bound), out var name);
            order += name;
        }

        Assert.Equal("XaYbZcd", order);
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

    [Fact]
    public async Task Work_that_gets_a_free_place_begins_behind_the_work_that_waits_for_a_thread()
    {
        var (places, queue, before) = (new FairPlaces(1), new QueueOfWork(), SynchronizationContext.Current);
        SynchronizationContext.SetSynchronizationContext(queue);
        var first = places.EnterToWorkAsync("crowd", default);
        SynchronizationContext.SetSynchronizationContext(before);

        Assert.False(first.IsCompleted);
        Assert.False(places.EnterAsync("crowd", default).IsCompleted);
        Assert.Single(queue.Waiting)();
        await first.WaitAsync(Wait.Bound);
    }

    [Fact]
    public void A_server_with_much_memory_has_two_places_for_each_processor()
    {
        var places = Math.Min(64, 2 * Environment.ProcessorCount);

        Assert.Equal((places, places), (ResourceLimits.ConfigCalls(1L << 40), ResourceLimits.LargeTexts(1L << 40)));
        Assert.Equal(1, ResourceLimits.ConfigCalls(256 << 20));
    }

    private sealed class QueueOfWork : SynchronizationContext
    {
        public List<Action> Waiting { get; } = [];

        public override void Post(SendOrPostCallback d, object? state) => Waiting.Add(() => d(state));
    }
}
