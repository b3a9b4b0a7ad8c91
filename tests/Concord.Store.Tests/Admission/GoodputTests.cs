using Concord.Admission;
using Concord.Store;

namespace Concord.Tests.Admission;

/// <summary>
/// Simulates a server with one thread and a fleet that never backs off. Each instance sends a read every second, and
/// its other traffic always has one item in the thread pool's queue.
/// </summary>
public sealed class GoodputTests
{
    private static readonly TimeSpan ReadCost = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan TrafficCost = TimeSpan.FromMicroseconds(50);
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(40);

    [Theory]
    [InlineData(1)]
    [InlineData(10_000)]
    public async Task More_offered_load_never_lowers_the_completed_work(int addresses)
    {
        // Reads get half of the thread, and other traffic the rest.
        var capacity = Duration / ReadCost / 2;
        foreach (var instances in new[] { 40, 160, 640, 2_560 })
        {
            // Without the test's synchronization context, all continuations run on the simulated thread.
            var completed = await Task.Run(() => ReadsInTime(instances, addresses));

            var expected = Math.Min(capacity, instances * Duration.TotalSeconds);
            Assert.InRange(completed, 0.98 * expected, 1.02 * expected);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100_000)]
    public async Task More_new_connections_lower_neither_the_completed_handshakes_nor_delay_heartbeats(int addresses)
    {
        const int capacity = 225;
        foreach (var perSecond in new[] { 100, 300, 1_000, 3_000 })
        {
            var (completed, longestWait) = await Task.Run(() =>
                Handshakes(WorkClass.NewConnection, perSecond, addresses)
            );

            Assert.InRange(completed, 0.98 * Math.Min(capacity, perSecond), perSecond);
            Assert.InRange(longestWait.TotalMilliseconds, 0, 10);
        }

        var inOrder = WorkClass.NewConnection with { IsArrival = false };
        Assert.InRange((await Task.Run(() => Handshakes(inOrder, 3_000, addresses))).PerSecond, 0, capacity / 4);
    }

    /// <summary>A handshake is four work items of a millisecond, and its client gives up after two seconds.</summary>
    private static (double PerSecond, TimeSpan LongestWait) Handshakes(WorkClass work, int perSecond, int addresses)
    {
        var (clock, workers, completed, longestWait) = (new Clock(), new ManualWorkers(), 0, TimeSpan.Zero);
        var admission = new AdmissionControl(clock, StoreException.Overloaded) { Workers = workers };
        var scheduler = admission.Scheduler(work with { Concurrency = 1 });
        Heartbeat(clock.Now);
        for (var sent = 0; clock.Now < Duration / 2; workers.RunNext())
        {
            for (; sent < perSecond * clock.Now.TotalSeconds; sent++)
            {
                _ = ConnectAsync($"{sent % addresses}", clock.Now + TimeSpan.FromSeconds(2));
            }
        }

        return (completed / clock.Now.TotalSeconds, longestWait);

        void Heartbeat(TimeSpan queuedAt)
        {
            longestWait = clock.Now - queuedAt > longestWait ? clock.Now - queuedAt : longestWait;
            var now = clock.Now += TrafficCost;
            workers.Post(() => Heartbeat(now));
        }

        async Task ConnectAsync(string address, TimeSpan givesUpAt)
        {
            await scheduler.YieldAsync(address, default);
            Step(4, givesUpAt);
        }

        void Step(int left, TimeSpan givesUpAt)
        {
            if (clock.Now > givesUpAt)
            {
                return;
            }

            clock.Now += TimeSpan.FromMilliseconds(1);
            completed += left == 1 ? 1 : 0;
            if (left > 1)
            {
                workers.Post(() => Step(left - 1, givesUpAt));
            }
        }
    }

    private static int ReadsInTime(int instances, int addresses)
    {
        var (clock, workers, completed) = (new Clock(), new ManualWorkers(), 0);
        var admission = new AdmissionControl(clock, StoreException.Overloaded) { Workers = workers };
        var scheduler = admission.Scheduler(WorkClass.ConfigRead with { Concurrency = 1 });
        for (var i = 0; i < instances; i++)
        {
            workers.Post(Traffic);
        }

        for (var sent = 0; clock.Now < Duration; workers.RunNext())
        {
            for (; sent < instances * clock.Now.TotalSeconds; sent++)
            {
                _ = ReadAsync($"{sent % instances % addresses}", clock.Now + ClientTimeout);
            }
        }

        return completed;

        void Traffic()
        {
            clock.Now += TrafficCost;
            workers.Post(Traffic);
        }

        async Task ReadAsync(string address, TimeSpan givesUpAt)
        {
            var acquiring = scheduler.AcquireAsync(address, default).AsTask();
            await ((Task)acquiring).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (acquiring.Exception is null)
            {
                using var permit = await acquiring;
                clock.Now += ReadCost;
                completed += clock.Now <= givesUpAt ? 1 : 0;
            }
        }
    }

    /// <summary>Its timers never fire, which is the worst that an overloaded pool can do to them.</summary>
    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
