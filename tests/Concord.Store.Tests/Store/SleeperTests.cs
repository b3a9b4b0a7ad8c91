using System.Diagnostics;
using System.Runtime.InteropServices;
using Concord.Store;
using Concord.Tests.Client;

namespace Concord.Tests.Store;

/// <summary>A lost wake-up would stop all writes. Each test runs with Linux's futex and with the other way.</summary>
public sealed class SleeperTests
{
    /// <summary>RUSAGE_THREAD.</summary>
    private const int OfThread = 1;

    /// <summary>The numbers of struct rusage. It begins with two times, each as seconds and microseconds.</summary>
    private const int UsageFields = 18;
    private const int SleepsField = 16;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_wake_up_counts_from_the_preparation_on(bool usesFutex)
    {
        var sleeper = new Sleeper(usesFutex);

        sleeper.Wake();
        sleeper.Prepare();
        Assert.False(sleeper.Sleep(TimeSpan.FromMilliseconds(1)));

        sleeper.Prepare();
        sleeper.Wake();
        Assert.True(sleeper.Sleep(Wait.Bound));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_sleep_does_not_end_before_its_time(bool usesFutex)
    {
        var (sleeper, limit) = (new Sleeper(usesFutex), TimeSpan.FromMilliseconds(1_050.5));
        var began = Stopwatch.GetTimestamp();
        sleeper.Prepare();

        Assert.False(sleeper.Sleep(limit));
        Assert.InRange(Stopwatch.GetElapsedTime(began), limit, TimeSpan.MaxValue);
    }

    /// <summary>
    /// A sleeper repeats a wait that ends early. So a wrong argument of the system call changes no result, but it keeps
    /// a processor busy. The limit has whole seconds and a rest, which the system gets as two numbers.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_sleeping_thread_does_not_run(bool usesFutex)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux tells what a single thread has used.");
        var (endless, time) = (new Sleeper(usesFutex), TimeSpan.FromMilliseconds(1_500));
        var untilWoken = MeasureAsync(endless, limit: null);

        var withLimit = await MeasureAsync(new(usesFutex), time);
        endless.Wake();

        foreach (var usage in (long[][])[withLimit, await untilWoken])
        {
            var running = TimeSpan.FromSeconds(usage[0] + usage[2]) + TimeSpan.FromMicroseconds(usage[1] + usage[3]);
            Assert.InRange(running, TimeSpan.Zero, time / 5);
            Assert.InRange(usage[SleepsField], 0, 100);
        }

        static Task<long[]> MeasureAsync(Sleeper sleeper, TimeSpan? limit)
        {
            sleeper.Prepare();
            return OnThread(() =>
                {
                    long[] before = new long[UsageFields],
                        after = new long[UsageFields];
                    _ = getrusage(OfThread, before);
                    sleeper.Sleep(limit);
                    _ = getrusage(OfThread, after);
                    return after.Zip(before, static (last, first) => last - first).ToArray();
                })
                .WaitAsync(Wait.Bound);
        }
    }

    /// <summary>The garbage collector may move a sleeper, and the futex is found by its address.</summary>
    [ResourceTest]
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Two_threads_that_wake_each_other_lose_no_turn(bool usesFutex)
    {
        const int Turns = 20_000;
        Sleeper[] sleepers = [new(usesFutex), new(usesFutex)];
        var (gate, turn) = (new Lock(), 0);

        await Task.WhenAll(Start(0), Start(1)).WaitAsync(Wait.Bound);

        Assert.Equal(Turns, turn);

        Task Start(int me) =>
            Task.Factory.StartNew(() => Play(me), default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Play(int me)
        {
            for (var mine = me; mine < Turns; mine += 2)
            {
                while (!TryTake(me, mine))
                {
                    Assert.True(sleepers[me].Sleep());
                }

                if (mine is 1 or 100)
                {
                    GC.Collect(1, GCCollectionMode.Forced, blocking: true, compacting: true);
                }

                sleepers[1 - me].Wake();
            }
        }

        bool TryTake(int me, int mine)
        {
            lock (gate)
            {
                if (turn == mine)
                {
                    turn++;
                    return true;
                }

                sleepers[me].Prepare();
                return false;
            }
        }
    }

    private static Task<T> OnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    [DllImport("libc")]
    private static extern int getrusage(int who, [Out] long[] usage);
}
