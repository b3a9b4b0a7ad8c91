using System.Net;
using System.Text;
using Concord.Benchmarks.Http2;
using Concord.Benchmarks.Measure;
using Concord.Protocol.Etcd;
using Google.Protobuf;

namespace Concord.Benchmarks.Load;

/// <summary>
/// Many watches follow one key, over etcd's API. The next put is sent when every watch has received the last one.
/// </summary>
internal sealed class WatchFanOut(DnsEndPoint endpoint, int watchers, int streams, int connections, string? user)
{
    private const string KeyText = "bench/fan-out";
    private const int ValueBytes = 256;

    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(30);

    public async Task<Result> RunAsync(
        TimeSpan warmUp,
        TimeSpan duration,
        int? serverProcess,
        CancellationToken cancellation
    )
    {
        await using var pool = await ConnectionPool.OpenForStreamsAsync(endpoint, streams, connections, cancellation);
        await using var publisher = await ConnectionPool.OpenAsync(endpoint, 1, cancellation);
        await pool.SignInAsync(user);
        await publisher.SignInAsync(user);
        var warm = new DeliveryMeter(watchers, pool.Count);
        var meter = warm;
        await WatchAsync(pool, () => Volatile.Read(ref meter), cancellation);

        var put = new UnaryCall<PutResponse>(publisher[0], EtcdMethods.Put, PutResponse.Parser);
        await RepeatAsync(warm, put, warmUp, cancellation);
        var measured = new DeliveryMeter(watchers, pool.Count);
        Volatile.Write(ref meter, measured);
        var before = serverProcess is { } process ? ProcessUsage.Of(process) : default;
        var elapsed = await RepeatAsync(measured, put, duration, cancellation);
        var after = serverProcess is { } same ? ProcessUsage.Of(same) : default;

        var deliveries = measured.Last.Count * watchers;
        return new Result
        {
            Workload = $"fan-out-{watchers}{pool.ResultSuffix}",
            Clients = streams,
            Connections = pool.Count,
            Operations = deliveries,
            Errors = measured.Surplus + warm.Surplus,
            PerSecond = deliveries / elapsed.TotalSeconds,
            P50 = measured.Last.Milliseconds(50),
            P99 = measured.Last.Milliseconds(99),
            Max = measured.Last.MaxMilliseconds,
            ServerProcessorMicroseconds = serverProcess is null
                ? null
                : (after.Processor - before.Processor).TotalMicroseconds / Math.Max(1, deliveries),
            ServerResidentMebibytes = serverProcess is null ? null : after.ResidentMebibytes,
            Time = DateTimeOffset.UtcNow,
        };
    }

    private async Task WatchAsync(ConnectionPool pool, Func<DeliveryMeter> meter, CancellationToken cancellation)
    {
        var created = 0;
        var allCreated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var create = new WatchRequest
        {
            CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(KeyText) },
        };
        for (var i = 0; i < streams; i++)
        {
            var watches = (watchers / streams) + (i < watchers % streams ? 1 : 0);
            var (left, tally) = (watches, new DeliveryMeter.Tally(watches));
            var stream = new StreamCall(pool[i], EtcdMethods.Watch, message =>
            {
                // The first answers of a stream say "created". They come before the events of their watch, and we write
                // nothing before we have all of them.
                if (left > 0)
                {
                    left--;
                    if (!WatchResponse.Parser.ParseFrom(message).Created)
                    {
                        allCreated.TrySetException(
                            new BadAnswerException("a watch stream began with something else than 'created'")
                        );
                    }
                    else if (Interlocked.Increment(ref created) == watchers)
                    {
                        allCreated.TrySetResult();
                    }

                    return;
                }

                tally.OnDelivery(meter(), message);
            });
            stream.Start(create);
            for (var watch = 1; watch < watches; watch++)
            {
                stream.Send(create);
            }

            _ = stream.End.ContinueWith(
                end => allCreated.TrySetException(new GrpcException(end.Result)),
                CancellationToken.None,
                TaskContinuationOptions.None,
                TaskScheduler.Default
            );
        }

        await allCreated.Task.WaitAsync(DeliveryTimeout, cancellation);
    }

    private static async Task<TimeSpan> RepeatAsync(
        DeliveryMeter meter,
        UnaryCall<PutResponse> put,
        TimeSpan duration,
        CancellationToken cancellation
    )
    {
        var from = System.Diagnostics.Stopwatch.GetTimestamp();
        while (System.Diagnostics.Stopwatch.GetElapsedTime(from) < duration)
        {
            var value = new byte[ValueBytes];
            Encoding.ASCII.GetBytes($"mark-{Guid.NewGuid():n}", value);
            var request = new PutRequest
            {
                Key = ByteString.CopyFromUtf8(KeyText),
                Value = UnsafeByteOperations.UnsafeWrap(value),
            };
            await meter.PublishAsync(value, async () => await put.CallAsync(request), DeliveryTimeout, cancellation);
        }

        return System.Diagnostics.Stopwatch.GetElapsedTime(from);
    }
}
