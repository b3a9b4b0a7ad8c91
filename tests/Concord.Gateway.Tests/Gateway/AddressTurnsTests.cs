using System.Net;
using System.Net.Sockets;
using Concord.Checks;
using Concord.Gateway.Admission;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.Gateway;

public sealed class AddressTurnsTests
{
    private static readonly IPAddress[] Addresses = [IPAddress.Parse("127.0.0.2"), IPAddress.Loopback];

    private static CancellationToken Patience => RestServer.Patience;

    [Fact]
    public async Task The_gateway_passes_over_a_silent_address()
    {
        await using var backend = await TestBackend.StartAsync("a");
        using var silent = await SilenceAsync(backend.Url.Port);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        new InstanceSockets(TestAdmission.Create(), 10) { Lookups = new(static _ => Addresses) }.Serve(handler);
        using var http = new HttpClient(handler);

        var answer = await http.GetStringAsync($"http://two.test:{backend.Url.Port}/", Patience);

        Assert.StartsWith("a GET", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_passes_over_a_silent_address()
    {
        await using var backend = await TestBackend.StartAsync("a");
        using var silent = await SilenceAsync(backend.Url.Port);
        var targets = new CheckTargets([IPNetwork.Parse("127.0.0.0/8")], []) { Resolve = static _ => Addresses };

        using var socket = await targets.ConnectAsync("two.test", backend.Url.Port, Patience);

        Assert.Equal(new IPEndPoint(IPAddress.Loopback, backend.Url.Port), socket.RemoteEndPoint);
    }

    private static async Task<Socket> SilenceAsync(int port)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux ignores connections to a port whose queue is full.");
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(Addresses[0], port));
        listener.Listen(0);
        using var queued = new TcpClient();
        await queued.ConnectAsync(Addresses[0], port, Patience);
        return listener;
    }
}
