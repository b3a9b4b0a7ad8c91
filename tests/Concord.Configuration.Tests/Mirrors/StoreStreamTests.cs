using System.Net;
using System.Net.Sockets;
using Concord.Connectors;

namespace Concord.Tests.Mirrors;

public sealed class StoreStreamTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reader_gives_its_thread_back_although_the_store_has_sent_more(bool isForGrpc)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        await using var stream = isForGrpc
            ? await StoreSocket.ConnectAsync(new("127.0.0.1", port), TimeSpan.FromMinutes(1), default)
            : await StoreSocket.ConnectAsync("127.0.0.1", port, default);
        using var store = await listener.AcceptTcpClientAsync();
        var sent = Enumerable.Range(0, 100).Select(static number => (byte)number).ToArray();
        await store.GetStream().WriteAsync(sent);

        var (turns, received) = (new Turns(), new byte[sent.Length]);
        for (var i = 0; i < received.Length; i++)
        {
            Assert.Equal(1, await turns.Begin(() => stream.ReadAsync(received.AsMemory(i, 1)).AsTask()));
        }

        Assert.Equal(sent, received);
        Assert.InRange(turns.Count, 2, sent.Length / 2);
    }

    /// <summary>Counts how often a read continues as new work.</summary>
    private sealed class Turns : SynchronizationContext
    {
        public int Count { get; private set; }

        public Task<int> Begin(Func<Task<int>> read)
        {
            var before = Current;
            SetSynchronizationContext(this);
            try
            {
                return read();
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Count++;
            base.Post(d, state);
        }
    }
}
