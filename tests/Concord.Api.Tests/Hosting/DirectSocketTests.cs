using System.Net;
using System.Net.Sockets;
using Concord.Http.Http2;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Connections;

namespace Concord.Tests.Hosting;

public sealed class DirectSocketTests : IDisposable
{
    /// <summary>This is much more than the buffers of both sockets hold.</summary>
    private const int LongBytes = 1 << 20;

    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 16 << 10 };
    private readonly Socket _server;
    private readonly Connection _connection = new();
    private readonly DirectSocket _direct;
    private int _counted;

    public DirectSocketTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _client.Connect(listener.LocalEndpoint);
        _server = listener.AcceptSocket();
        (_server.SendBufferSize, _server.NoDelay) = (16 << 10, true);
        _direct = new(_server, _connection, bytes => _counted += bytes);
    }

    private static CancellationToken Patience => new CancellationTokenSource(Wait.Bound).Token;

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task Short_and_long_batches_arrive_whole_and_in_order_and_are_counted()
    {
        var bytes = new byte[3 * LongBytes];
        new Random(1).NextBytes(bytes);
        var received = new byte[bytes.Length];
        await using var stream = new NetworkStream(_client);
        var reading = stream.ReadExactlyAsync(received, Patience).AsTask();

        byte[][] parts = [bytes[..1], bytes[1..LongBytes], bytes[LongBytes..^100], bytes[^100..]];
        foreach (var part in parts)
        {
            var batch = BatchOf(part);
            Assert.False((await _direct.SendAsync(batch).AsTask().WaitAsync(Patience)).IsCompleted);
            Assert.Equal(0, batch.Capacity);
        }

        await reading;
        Assert.True(bytes.AsSpan().SequenceEqual(received));
        Assert.Equal((bytes.Length, false), (_counted, _connection.IsAborted));
    }

    [Fact]
    public async Task A_batch_that_waits_keeps_only_the_memory_for_its_rest()
    {
        while (true)
        {
            var batch = BatchOf(new byte[5000]);
            batch.Grow(128 << 10);
            var send = _direct.SendAsync(batch).AsTask();
            if (!send.IsCompleted)
            {
                Assert.InRange(batch.Capacity, 0, 8 << 10);
                return;
            }

            Assert.False((await send).IsCompleted);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_end_of_either_socket_ends_a_batch_that_waits_and_all_later_ones(bool isClient)
    {
        var (batch, later) = (BatchOf(new byte[LongBytes]), BatchOf([1]));
        var send = _direct.SendAsync(batch).AsTask();
        Assert.SkipWhen(send.IsCompleted && OperatingSystem.IsWindows(), "Windows may take a whole batch at once.");
        Assert.False(send.IsCompleted);

        (isClient ? _client : _server).Close(timeout: 0);

        Assert.True((await send.WaitAsync(Patience)).IsCompleted);
        Assert.True(_connection.IsAborted);
        Assert.True((await _direct.SendAsync(later)).IsCompleted);
        Assert.Equal((0, 0), (batch.Capacity, later.Capacity));
    }

    private static PooledBytes BatchOf(byte[] bytes)
    {
        var batch = new PooledBytes();
        batch.Add(bytes);
        return batch;
    }

    private sealed class Connection : DefaultConnectionContext
    {
        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }
}
