using System.Net.Sockets;
using Concord.Server.Http;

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
}
