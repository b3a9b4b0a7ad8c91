using System.Net;
using System.Net.Sockets;
using Concord.Replica.Peers;

namespace Concord.Tests.Peers;

public sealed class LongHandshakesTests : IDisposable
{
    private const int LongBytes = LongHandshakes.ShortBytes + 1;

    private LongHandshakes _handshakes = new(new(int.MaxValue));
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<IDisposable> _open = [];

    public LongHandshakesTests() => _listener.Start();

    public void Dispose()
    {
        _open.ForEach(static one => one.Dispose());
        _listener.Dispose();
    }

    [Fact]
    public void One_more_long_handshake_closes_only_the_oldest_unfinished_one()
    {
        var (brief, finished, oldest) = (Begin(LongHandshakes.ShortBytes), Begin(LongBytes), Begin(LongBytes));
        finished.EndHandshake();
        var others = Enumerable.Range(1, LongHandshakes.CountMax - 1).Select(_ => Begin(LongBytes)).ToList();
        Assert.True(IsOpen(oldest));

        others.Add(Begin(LongBytes));

        Assert.False(IsOpen(oldest));
        Assert.All([brief, finished, .. others], static one => Assert.True(IsOpen(one)));
    }

    [Fact]
    public async Task Hosts_take_turns_and_a_closed_connection_stops_waiting()
    {
        _handshakes = new(new(1));
        var first = Begin(1);
        var second = await WaitingAsync(() => Begin(1));
        using Socket closed = new(SocketType.Stream, ProtocolType.Tcp),
            open = new(SocketType.Stream, ProtocolType.Tcp);
        var (turns, otherHost) = (_handshakes.Turns, IPAddress.IPv6Loopback);
        var dropped = await WaitingAsync(() => turns.Enter(closed, otherHost));
        var other = await WaitingAsync(() => turns.Enter(open, otherHost));

        closed.Close();
        turns.DropClosed();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => dropped);
        first.EndHandshake();

        Assert.Same(other, await Task.WhenAny(second, other));
        turns.Leave(otherHost);
        await second;
    }

    [Fact]
    public async Task A_handshake_has_no_turn_while_it_waits_for_bytes()
    {
        _handshakes = new(new(1));
        var silent = Begin(1);
        var next = await WaitingAsync(() => Begin(1));

        silent.ReadTimeout = 1;
        Assert.Throws<IOException>(() => silent.ReadExactly(new byte[1]));

        await next;
    }

    /// <summary>Starts work on a thread, and returns when it waits for a turn.</summary>
    private async Task<Task> WaitingAsync(Action work)
    {
        var before = _handshakes.Turns.Waiting;
        var task = Task
            .Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .WaitAsync(TimeSpan.FromMinutes(1));
        while (_handshakes.Turns.Waiting == before)
        {
            Assert.False(task.IsCompleted);
            await Task.Yield();
        }

        return task;
    }

    private static bool IsOpen(NetworkStream stream) => !stream.Socket.SafeHandle.IsClosed;

    private LongHandshakes.Counted Begin(int bytes)
    {
        var client = new TcpClient();
        _open.Add(client);
        client.Connect((IPEndPoint)_listener.LocalEndpoint);
        var stream = _handshakes.Begin(_listener.AcceptSocket());
        _open.Add(stream);
        client.GetStream().Write(new byte[bytes]);
        stream.ReadExactly(new byte[bytes]);
        return stream;
    }
}
