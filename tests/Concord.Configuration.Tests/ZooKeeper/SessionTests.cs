using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.ZooKeeper;

namespace Concord.Tests.ZooKeeper;

/// <summary>Tests the client with a server that breaks the protocol.</summary>
public sealed class SessionTests
{
    [Fact]
    public async Task It_pings_while_nobody_asks()
    {
        await using var server = await FakeZooKeeper.StartAsync(timeoutMs: 30);
        Assert.Equal((-2, 11), await server.TakeAsync());
        Assert.Equal((-2, 11), await server.TakeAsync());
    }

    [Theory]
    [InlineData(int.MaxValue)]
    [InlineData(-5)]
    public async Task A_length_that_cannot_be_is_not_believed(int length)
    {
        await using var server = await FakeZooKeeper.StartAsync(timeoutMs: 60_000);
        var asked = server.Client.GetAsync("/a", default);
        await server.TakeAsync();
        await server.SendAsync(length);
        await Assert.ThrowsAsync<ZooKeeperProtocolException>(() => asked);

        // The session has ended for all later calls too.
        await Assert.ThrowsAsync<ZooKeeperProtocolException>(() => server.Client.GetAsync("/b", default));
    }

    [Fact]
    public async Task A_list_that_is_longer_than_its_frame_is_not_believed()
    {
        await using var server = await FakeZooKeeper.StartAsync(timeoutMs: 60_000);
        var asked = server.Client.GetChildrenAsync("/a", default);
        var (id, _) = await server.TakeAsync();
        await server.SendAsync(20, id, 0, 0, 0, 1_000_000_000);
        await Assert.ThrowsAsync<ZooKeeperProtocolException>(() => asked);
    }

    [Theory]
    [InlineData(1000, 0)]
    [InlineData(36, 4)]
    public async Task Frames_and_the_objects_of_lists_count_for_the_limit(int length, int names)
    {
        await using var server = await FakeZooKeeper.StartAsync(timeoutMs: 60_000);
        server.Client.LimitAnswers(100);
        var asked = server.Client.GetChildrenAsync("/a", default);
        var (id, _) = await server.TakeAsync();
        await server.SendAsync(length, id, 0, 0, 0, names, 0, 0, 0, 0);
        await Assert.ThrowsAsync<ZooKeeperLimitException>(() => asked);
    }

    [Fact]
    public async Task An_answer_that_nobody_asked_for_ends_the_session()
    {
        await using var server = await FakeZooKeeper.StartAsync(timeoutMs: 60_000);
        var asked = server.Client.ExistsAsync("/a", default);
        var (id, _) = await server.TakeAsync();
        await server.SendAsync(16, id + 1, 0, 0, 0);
        await Assert.ThrowsAsync<ZooKeeperProtocolException>(() => asked);
    }

    [Fact]
    public async Task The_answer_to_a_ping_does_not_end_the_session()
    {
        await using var server = await FakeZooKeeper.StartAsync(timeoutMs: 600_000);
        var asked = server.Client.GetChildrenAsync("/a", default);
        var (id, _) = await server.TakeAsync();
        await server.SendAsync(16, -2, 0, 0, 0);
        await server.SendAsync(20, id, 0, 0, 0, 0);
        Assert.Empty((await asked)!);
    }

    [Fact]
    public async Task A_server_that_grants_no_session_is_a_protocol_error()
    {
        await Assert.ThrowsAsync<ZooKeeperProtocolException>(() => FakeZooKeeper.StartAsync(timeoutMs: 0));
    }

    [Fact]
    public void Texts_and_numbers_come_back()
    {
        var writer = new JuteWriter();
        writer.Text("grüße");
        writer.Bytes(null);
        writer.Bytes([]);
        writer.Long(long.MinValue);
        writer.Flag(true);
        var reader = new JuteReader(writer.Frame.Span[sizeof(int)..]);
        Assert.Equal("grüße", reader.Text());
        Assert.Null(reader.Bytes());
        Assert.Empty(reader.Bytes()!);
        Assert.Equal(long.MinValue, reader.Long());
        Assert.True(reader.Flag());
        Assert.Equal(Encoding.UTF8.GetByteCount("grüße") + 21, writer.Frame.Length - sizeof(int));
    }

    private sealed class FakeZooKeeper : IAsyncDisposable
    {
        private readonly Stream _stream;

        private FakeZooKeeper(Stream stream, ZooKeeperClient client) => (_stream, Client) = (stream, client);

        public ZooKeeperClient Client { get; }

        public static async Task<FakeZooKeeper> StartAsync(int timeoutMs)
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            var client = new TcpClient();
            await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
            var server = (await listener.AcceptTcpClientAsync()).GetStream();
            var opening = ZooKeeperClient.OpenAsync(client.GetStream(), TimeSpan.FromSeconds(1), null, default);
            await ReadAsync(server);

            // The fields are the version, the time-out, the session, an empty password, and "accepts writes".
            await SendAsync(server, 20, 0, timeoutMs, 0, 7, -1);
            return new(server, await opening);
        }

        /// <summary>The number and the type of the next request.</summary>
        public async Task<(int Id, int Type)> TakeAsync()
        {
            var frame = await ReadAsync(_stream);
            return (
                BinaryPrimitives.ReadInt32BigEndian(frame),
                BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(sizeof(int)))
            );
        }

        public Task SendAsync(params int[] numbers) => SendAsync(_stream, numbers);

        public async ValueTask DisposeAsync()
        {
            await Client.DisposeAsync();
            await _stream.DisposeAsync();
        }

        private static async Task SendAsync(Stream stream, params int[] numbers)
        {
            var bytes = new byte[sizeof(int) * numbers.Length];
            for (var i = 0; i < numbers.Length; i++)
            {
                BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(sizeof(int) * i), numbers[i]);
            }

            await stream.WriteAsync(bytes);
        }

        private static async Task<byte[]> ReadAsync(Stream stream)
        {
            var length = new byte[sizeof(int)];
            await stream.ReadExactlyAsync(length);
            var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await stream.ReadExactlyAsync(frame);
            return frame;
        }
    }
}
