using System.Diagnostics;
using Concord.Benchmarks.Commands;

namespace Concord.Benchmarks.Fleet;

/// <summary>Takes a fleet through a cold start, an idle time, changes, and a restart of each member.</summary>
/// <param name="limit">The time after which a step is given up.</param>
/// <param name="report">Gets each figure as a cell of a table.</param>
internal sealed class FleetRun(FleetInstance[] fleet, FleetServer[] servers, TimeSpan limit, Action<string> report)
{
    private const int Changes = 5;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    /// <summary>Three heartbeats or one poll of each instance.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(10);

    private Task[] _running = [];
    private double _usedBeforeStage;

    private double Mebibytes => servers.Sum(static server => server.Usage.ResidentMebibytes);

    private double ProcessorSeconds => servers.Sum(static server => server.Usage.Processor.TotalSeconds);

    /// <param name="waitUntilReady">Waits until the member with this index serves.</param>
    /// <exception cref="TimeoutException">A step was given up.</exception>
    public async Task RunAsync(string signal, Func<int, Task> waitUntilReady, CancellationToken cancellation)
    {
        await fleet[0].PublishAsync(FleetSettings.First, cancellation);
        var (empty, clock) = (Mebibytes, Stopwatch.StartNew());
        EndStage("setup");
        _running = [.. fleet.Select(instance => instance.RunAsync(cancellation))];
        await WaitForAllAsync(static instance => instance.IsUp, cancellation);
        report($"{clock.Elapsed.TotalSeconds:f1} s");
        EndStage("start");

        await Task.Delay(Settling, cancellation);
        EndStage("settling");
        var used = ProcessorSeconds;
        await Task.Delay(Idle, cancellation);
        report($"{(ProcessorSeconds - used) / Idle.TotalSeconds:p0}");
        EndStage("idle");
        report($"{(Mebibytes - empty) * 1024 / fleet.Length:f0} KiB");
        var lost = fleet.Sum(static instance => instance.Disconnections);
        var change = await ChangeAsync(cancellation);
        lost = fleet.Sum(static instance => instance.Disconnections) - lost;
        report($"{change.TotalMilliseconds:f0} ms{(lost == 0 ? "" : $", {lost} connections lost")}");
        report($"{Mebibytes:f0} MiB");
        EndStage("changes");
        if (lost > 0)
        {
            Output.Progress($"a connection was lost: {fleet.MaxBy(static one => one.Disconnections)!.LastError}");
        }

        var longest = TimeSpan.Zero;
        foreach (var (index, server) in servers.Index())
        {
            clock.Restart();
            await server.StopAsync(signal, cancellation);
            Output.Progress($"member {index} has stopped after {clock.Elapsed.TotalSeconds:f1} s");
            server.StartAgain();
            await waitUntilReady(index);
            await WaitForAllAsync(static instance => instance.IsUp, cancellation);
            longest = clock.Elapsed > longest ? clock.Elapsed : longest;
        }

        report($"{longest.TotalSeconds:f1} s");
        report($"{fleet.Sum(static instance => instance.Removals)}");
    }

    /// <summary>The time is that of the monotonic clock, by which a profile can be cut into stages.</summary>
    private void EndStage(string name)
    {
        var (used, now) = (ProcessorSeconds, (double)Stopwatch.GetTimestamp() / Stopwatch.Frequency);
        Output.Progress($"{name} ended at {now:f3}: {used - _usedBeforeStage:f2} s of the servers' processor time");
        _usedBeforeStage = used;
    }

    /// <summary>
    /// The median time from a change until the last instance has it. A slow server gets fewer changes.
    /// </summary>
    private async Task<TimeSpan> ChangeAsync(CancellationToken cancellation)
    {
        List<TimeSpan> times = [];
        for (var clock = Stopwatch.StartNew(); times.Count < Changes && clock.Elapsed < limit / 4; )
        {
            var counter = times.Count + 1;
            var sent = await fleet[0].PublishAsync(new() { [FleetSettings.Counter] = $"{counter}" }, cancellation);
            await WaitForAllAsync(instance => instance.Counter == counter, cancellation);
            times.Add(Stopwatch.GetElapsedTime(sent, fleet.Max(static instance => instance.ChangedAt)));
            var first = Stopwatch.GetElapsedTime(sent, fleet.Min(static instance => instance.ChangedAt));
            Output.Progress(
                $"a change arrived after {first.TotalMilliseconds:f0} to {times[^1].TotalMilliseconds:f0} ms"
            );

            // The reports of one change must not delay the next.
            await Task.Delay(TimeSpan.FromSeconds(0.5), cancellation);
        }

        return times.Order().ElementAt(times.Count / 2);
    }

    private async Task WaitForAllAsync(Func<FleetInstance, bool> isDone, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        for (var progressAt = Settling; !fleet.All(isDone); await Task.Delay(50, cancellation))
        {
            if (clock.Elapsed < progressAt)
            {
                continue;
            }

            await (Array.Find(_running, static task => task.IsFaulted) ?? Task.CompletedTask);
            var progress = $"{fleet.Count(isDone):n0} after {progressAt.TotalSeconds} s";
            Output.Progress($"{progress} {fleet.FirstOrDefault(instance => !isDone(instance))?.LastError}");
            progressAt = progressAt < limit ? progressAt + Settling : throw new TimeoutException($"only {progress}");
        }
    }
}
