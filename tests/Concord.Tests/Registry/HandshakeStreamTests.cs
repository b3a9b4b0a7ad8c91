using System.Net;
using System.Net.Sockets;
using Concord.Checks;
using Concord.Tests.Tls;

namespace Concord.Tests.Registry;

public sealed class HandshakeStreamTests
{
    [Fact]
    public async Task A_target_that_does_not_read_keeps_no_place()
    {
        var patience = TlsServer.Patience;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Server.ReceiveBufferSize = 4096;
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { SendBufferSize = 4096 };
        await socket.ConnectAsync(listener.LocalEndpoint, patience);
        using var target = await listener.AcceptSocketAsync(patience);
        var turns = new FairPlaces(1);
        await using var stream = new HandshakeStream(socket, () => Task.CompletedTask, turns, "target");
        await target.SendAsync(new byte[1], patience);
        await stream.ReadExactlyAsync(new byte[1], patience);
        var other = turns.EnterAsync("other", patience);
        Assert.False(other.IsCompleted);

        var writing = stream.WriteAsync(new byte[1 << 20], patience).AsTask();

        await other;
        target.Close();
        await Assert.ThrowsAsync<IOException>(() => writing);
    }
}
