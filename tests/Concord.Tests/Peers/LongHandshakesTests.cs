using System.Net;
using System.Net.Sockets;
using Concord.Replica.Peers;

namespace Concord.Tests.Peers;

public sealed class LongHandshakesTests : IDisposable
{
    private const int LongBytes = LongHandshakes.ShortBytes + 1;

    private readonly LongHandshakes _handshakes = new();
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
