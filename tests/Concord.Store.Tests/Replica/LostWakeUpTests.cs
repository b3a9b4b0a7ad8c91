using System.Diagnostics;
using System.Text;
using Concord.Mvcc;
using Concord.Replica;
using Concord.Simulator.Disk;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Replica;

/// <summary>
/// Tests threads that pass the replica's turn to each other, which the simulator cannot do with its single thread. A
/// tick takes an hour, so it cannot hide a lost wake-up. Threads pause at random when the replica reads the clock or
/// uses the disk, which is before and after each of its locks.
/// </summary>
public sealed class LostWakeUpTests
{
    private const int Callers = 12;
    private const int Calls = 400;

    /// <summary>Ends the test if input is forgotten. It does not measure speed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task No_call_is_left_lying()
    {
        var options = new ReplicaOptions
        {
            Identity = new(1, 1, "n1"),
            TickInterval = TimeSpan.FromHours(1),
            RequestTimeout = TimeSpan.FromHours(2),
            Time = new YieldingClock(),
            Storage = new() { SegmentBytes = 64 << 10 },
        };
        await using var replica = await LocalReplica.StartAsync(
            options,
            new SharedDisk(new SimulatedDisk(1)),
            NullLogger<LocalReplica>.Instance,
            CancellationToken.None
        );
        var callers = Enumerable
            .Range(0, Callers)
            .Select(caller => Task.Run(() => CallAsync(replica, caller)))
            .ToArray();

        await Task.WhenAll(callers).WaitAsync(Patience);

        Assert.Equal(1 + (Callers * Calls), replica.View.Revision);
    }

    /// <summary>A stop may wait seconds for a slow disk or a majority, and no tick may come in that time.</summary>
    [Fact]
    public async Task A_loop_that_stops_sleeps_briefly_between_its_turns()
    {
        var inbox = new ReplicaInbox(0, new() { Identity = new(1, 1, "n1") });
        inbox.Stop();
        var began = Stopwatch.GetTimestamp();

        await Task.Run(() =>
            {
                for (var turns = 0; turns < 50; turns++)
                {
                    inbox.Wait(TimeSpan.FromHours(1));
                    inbox.Take(new());
                }
            })
            .WaitAsync(Patience);

        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.FromMilliseconds(200), TimeSpan.MaxValue);
    }

    /// <summary>
    /// Makes calls, sometimes one after the other and sometimes several at once. Each must see its own writes.
    /// </summary>
    private static async Task CallAsync(LocalReplica replica, int caller)
    {
        var key = Encoding.ASCII.GetBytes($"k{caller}");
        for (var done = 0; done < Calls; )
        {
            var together = Math.Min(1 + Random.Shared.Next(4), Calls - done);
            var calls = Enumerable
                .Range(done + 1, together)
                .Select(value =>
                    replica
                        .ProposeAsync(
                            new WriteCommand(new PutOperation(key, Encoding.ASCII.GetBytes($"{value}"))),
                            CancellationToken.None
                        )
                        .AsTask()
                );
            await Task.WhenAll(calls.ToArray());
            done += together;
            var view = await replica.ReadAsync(CancellationToken.None);
            Assert.Equal($"{done}", Encoding.ASCII.GetString(view.Get(key)!.Value.Span));
        }
    }

    private sealed class YieldingClock : TimeProvider
    {
        public override long GetTimestamp()
        {
            switch (Random.Shared.Next(16))
            {
                case 0:
                    Thread.Yield();
                    break;
                case 1:
                    Thread.SpinWait(Random.Shared.Next(2000));
                    break;
            }

            return base.GetTimestamp();
        }
    }
}
