using System.Net.Sockets;
using Concord.Http;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Hosting;

public sealed class InlineSocketsTests
{
    /// <summary>The switch is not public. Without it, the server only gets slower, so nobody would notice.</summary>
    [Fact]
    public void This_version_of_dotnet_can_read_one_socket_on_its_event_thread()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no event thread.");
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

        Assert.True(InlineSockets.TryReadOnEventThread(socket, isOn: true));
    }

    [Fact]
    public void Connections_that_take_turns_are_not_alone_however_many_reads_each_turn_has()
    {
        var time = new FakeTimeProvider();
        var busy = new BusyConnections(time);
        int[] connections = [busy.Add(), busy.Add()];

        for (var read = 0; read < 200; read++)
        {
            Assert.False(busy.ReadsAlone(connections[read / 20 % 2]));
            time.Advance(BusyConnections.AloneAfter / 25);
        }
    }

    [Fact]
    public void A_connection_is_alone_when_no_other_has_received_for_a_moment()
    {
        var time = new FakeTimeProvider();
        var busy = new BusyConnections(time);
        var (lone, other) = (busy.Add(), busy.Add());
        Assert.False(busy.ReadsAlone(lone));

        time.Advance(BusyConnections.AloneAfter);
        Assert.True(busy.ReadsAlone(lone));

        Assert.False(busy.ReadsAlone(other));
        Assert.False(busy.ReadsAlone(lone));
        Assert.False(busy.ReadsAlone(lone));
        time.Advance(BusyConnections.AloneAfter);
        Assert.True(busy.ReadsAlone(lone));
    }
}
