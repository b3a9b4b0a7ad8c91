using System.Diagnostics;
using Concord.Benchmarks.Http2;
using Concord.Benchmarks.Measure;

namespace Concord.Benchmarks.Load;

/// <summary>
/// Runs clients in a closed loop: each sends its next call when it has the answer to the last one. Only calls that
/// begin and end within the measured time are counted.
/// </summary>
/// <param name="workload">The name of the result.</param>
/// <param name="connections">How many connections the clients share.</param>
/// <param name="client">Returns the calls of the client with this number.</param>
internal sealed class LoadRun(string workload, int clients, int connections, Func<int, ClientStep> client)
{
    /// <summary>A client stops after this number of errors, because the result would mean nothing.</summary>
    private const int ErrorsPerClientMax = 100;

    private long _measureFrom = long.MaxValue;
    private long _measureTo = long.MaxValue;
    private volatile bool _isOver;

    private string? _firstError;

    /// <summary>The message of the first error.</summary>
    public string? FirstError => _firstError;

    public async Task<Result> RunAsync(
        TimeSpan warmUp,
        TimeSpan duration,
        int? serverProcess,
        CancellationToken cancellation
    )
    {
        var running = Enumerable
            .Range(0, clients)
            .Select(number => Task.Run(() => RunClientAsync(client(number)), CancellationToken.None))
            .ToArray();
        try
        {
            await Task.Delay(warmUp, cancellation);
            var serverBefore = serverProcess is { } before ? ProcessUsage.Of(before) : default;
            var clientBefore = Environment.CpuUsage.TotalTime;
            var from = Stopwatch.GetTimestamp();
            Volatile.Write(ref _measureFrom, from);
            await Task.Delay(duration, cancellation);
            var to = Stopwatch.GetTimestamp();
            Volatile.Write(ref _measureTo, to);
            var clientAfter = Environment.CpuUsage.TotalTime;
            var serverAfter = serverProcess is { } after ? ProcessUsage.Of(after) : default;
            _isOver = true;

            var (latencies, errors) = Sum(await Task.WhenAll(running));
            return Summarize(latencies, errors, Stopwatch.GetElapsedTime(from, to)) with
            {
                ClientProcessorMicroseconds =
                    (clientAfter - clientBefore).TotalMicroseconds / Math.Max(1, latencies.Count),
                ServerProcessorMicroseconds = serverProcess is null
                    ? null
                    : (serverAfter.Processor - serverBefore.Processor).TotalMicroseconds / Math.Max(1, latencies.Count),
                ServerResidentMebibytes = serverProcess is null ? null : serverAfter.ResidentMebibytes,
                ServerPeakMebibytes = serverProcess is null ? null : serverAfter.PeakMebibytes,
            };
        }
        finally
        {
            _isOver = true;
        }
    }

    private Result Summarize(LatencyHistogram latencies, long errors, TimeSpan elapsed) =>
        new()
        {
            Workload = workload,
            Clients = clients,
            Connections = connections,
            Operations = latencies.Count,
            Errors = errors,
            PerSecond = latencies.Count / elapsed.TotalSeconds,
            P50 = latencies.Milliseconds(50),
            P99 = latencies.Milliseconds(99),
            P999 = latencies.Milliseconds(99.9),
            Max = latencies.MaxMilliseconds,
            Time = DateTimeOffset.UtcNow,
        };

    private static (LatencyHistogram Latencies, long Errors) Sum((LatencyHistogram Latencies, long Errors)[] parts)
    {
        var latencies = new LatencyHistogram();
        foreach (var part in parts)
        {
            latencies.Add(part.Latencies);
        }

        return (latencies, parts.Sum(part => part.Errors));
    }

    private async Task<(LatencyHistogram Latencies, long Errors)> RunClientAsync(ClientStep step)
    {
        var latencies = new LatencyHistogram();
        var errors = 0L;
        while (!_isOver && errors < ErrorsPerClientMax)
        {
            var from = Stopwatch.GetTimestamp();
            try
            {
                await step().ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is GrpcException or BadAnswerException)
            {
                errors++;
                Interlocked.CompareExchange(ref _firstError, exception.Message, null);
                continue;
            }

            var to = Stopwatch.GetTimestamp();
            if (from >= Volatile.Read(ref _measureFrom) && to <= Volatile.Read(ref _measureTo))
            {
                latencies.Record(Stopwatch.GetElapsedTime(from, to));
            }
        }

        return (latencies, errors);
    }
}
