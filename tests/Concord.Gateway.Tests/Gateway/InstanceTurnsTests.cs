using System.Net;
using System.Net.Sockets;
using Concord.Admission;
using Concord.Gateway.Admission;
using Concord.Tests.Client;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Gateway;

public sealed class InstanceTurnsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>One event for a thousand streams whose users did not read could end a gateway with 256 MB.</summary>
    [Fact]
    public async Task Reads_wait_for_the_guard_of_a_full_heap_and_then_for_the_closed_connections()
    {
        var (time, heap, sockets) = (
            new FakeTimeProvider(),
            new Heap(),
            new InstanceSockets(TestAdmission.Create(), 10)
        );
        var limits = new GatewayLimits(
            TestAdmission.Create(),
            Capacity.Of(1 << 30, null),
            sockets,
            time,
            NullLogger<GatewayLimits>.Instance
        );
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var stream = await ConnectAsync(sockets, listener);
        using var instance = await listener.AcceptSocketAsync(Cancellation);
        await instance.SendAsync(new byte[1], Cancellation);
        Assert.True(stream.Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead));
        using var guard = sockets.Guard = new(heap, static _ => { });
        Assert.Null(FirstWaitingRead());

        heap.UsedBytes = heap.Most;
        var read = FirstWaitingRead();
        Assert.NotNull(read);

        await guard.StartAsync(Cancellation);
        await read.WaitAsync(Cancellation);
        Assert.Null(FirstWaitingRead());

        limits.MakeRoom(heap.Most, heap.Most);
        read = FirstWaitingRead();
        Assert.NotNull(read);

        time.Advance(GatewayLimits.ShortagePause);
        await read.WaitAsync(Cancellation);

        Task? FirstWaitingRead() =>
            Enumerable
                .Range(0, InstanceSockets.ReadsPerMeasurement)
                .Select(_ => stream.ReadAsync(Memory<byte>.Empty, Cancellation).AsTask())
                .FirstOrDefault(static one => !one.IsCompleted);
    }

    /// <summary>The client would send the next request on it, and one with a body is not sent again.</summary>
    [Fact]
    public async Task The_end_of_an_unused_connection_is_seen_during_a_pause()
    {
        var (sockets, request) = (
            new InstanceSockets(TestAdmission.Create(), 10),
            new AdmittedRequest(new IPEndPoint(IPAddress.Loopback, 1), static () => { })
        );
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var stream = await ConnectAsync(sockets, listener);
        using var instance = await listener.AcceptSocketAsync(Cancellation);
        sockets.UseFor(request);
        await stream.WriteAsync(new byte[1], Cancellation);
        request.End();
        instance.Shutdown(SocketShutdown.Send);
        Assert.True(stream.Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead));

        sockets.PauseReads(new TaskCompletionSource().Task);

        Assert.True(stream.ReadAsync(new byte[1], Cancellation).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_sleeping_guard_is_woken_and_a_stopped_one_keeps_nobody_waiting()
    {
        var heap = new Heap { Most = 1L << 40 };
        using var guard = new HeapGuard(heap, static _ => { }) { PauseMax = TimeSpan.FromHours(1) };
        await guard.StartAsync(Cancellation);
        await Wait.UntilAsync(() => heap.WasMeasured, "the first check");

        // With so much room, the guard sleeps for half an hour.
        heap.UsedBytes = heap.Most;
        await guard.CatchUpAsync().WaitAsync(Wait.Bound, Cancellation);

        await guard.StopAsync(Cancellation);
        heap.UsedBytes *= 2;
        await guard.CatchUpAsync().WaitAsync(Wait.Bound, Cancellation);
    }

    private static async Task<NetworkStream> ConnectAsync(InstanceSockets sockets, TcpListener listener)
    {
        var connected = new TaskCompletionSource<Stream>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var http = new HttpClient(
            new SocketsHttpHandler
            {
                UseProxy = false,
                ConnectCallback = async (context, stop) =>
                {
                    connected.SetResult(await sockets.ConnectAsync(context, stop));
                    throw new IOException("The test reads the connection itself.");
                },
            }
        );
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync(new Uri($"http://{listener.LocalEndpoint}"), Cancellation)
        );
        return Assert.IsType<NetworkStream>(await connected.Task, exactMatch: false);
    }

    private sealed class Heap : IHeap
    {
        public long Most { get; init; } = 1000;

        public bool WasMeasured { get; private set; }

        public long UsedBytes
        {
            get
            {
                var used = field;
                WasMeasured = true;
                return used;
            }
            set;
        }

        public void DropPooled() { }

        public long Collect(bool isFull) => UsedBytes;
    }
}
