using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Client;
using Concord.Tests.Client;

namespace Concord.IntegrationTests;

/// <summary>Only a real process may leave the connections of a large fleet to its own end.</summary>
[SystemTest]
public sealed class FleetStopTests
{
    private const int SigTerm = 15;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_open_call_is_answered_and_instances_stay_registered()
    {
        using var folder = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(folder["data"]);
        await using var client = new ConcordClient(server.Address);
        await using var registration = await client.Registry.RegisterAsync(
            new()
            {
                Service = "orders",
                Id = "a",
                Endpoints = [new("http", "127.0.0.1", 80)],
            },
            new() { TimeToLive = TimeSpan.FromMinutes(5), DrainTime = TimeSpan.Zero },
            Stop
        );
        var generation = registration.Generation;

        using var http = new HttpClient();
        await using var live = await http.GetStreamAsync($"{server.Address}/console/live", Stop);

        var sockets = new List<Socket>();
        try
        {
            for (var i = 0; i < 1100; i++)
            {
                sockets.Add(new(SocketType.Stream, ProtocolType.Tcp));
                await sockets[^1].ConnectAsync(IPAddress.Loopback, server.Port, Stop);
            }

            // The server asks for the body when the call has begun. By then it has accepted all other connections.
            const string put = """{"persistent":true,"endpoints":[{"scheme":"http","host":"127.0.0.1","port":81}]}""";
            await using var call = new NetworkStream(sockets[^1]);
            using var response = new StreamReader(call);
            var head =
                "PUT /v1/services/orders/instances/b HTTP/1.1\r\nHost: 127.0.0.1\r\nExpect: 100-continue\r\n"
                + $"Content-Type: application/json\r\nContent-Length: {put.Length}\r\n\r\n";
            await call.WriteAsync(Encoding.ASCII.GetBytes(head), Stop);
            Assert.Equal("HTTP/1.1 100 Continue", await response.ReadLineAsync(Stop));

            server.Process.Signal(SigTerm);
            await server.Process.WaitForLineAsync(static line => line.Contains("[1108]", StringComparison.Ordinal));

            // An open page must not delay the stop. Its stream ends properly while the other call still waits.
            await live.CopyToAsync(Stream.Null, Stop);
            await call.WriteAsync(Encoding.ASCII.GetBytes(put), Stop);
            Assert.Contains("HTTP/1.1 200 OK", await response.ReadToEndAsync(Stop), StringComparison.Ordinal);
            await server.Process.WaitForExitAsync();
        }
        finally
        {
            sockets.ForEach(static socket => socket.Dispose());
        }

        Assert.Equal(0, server.Process.ExitCode);
        Assert.DoesNotContain("Exception", server.Process.Output, StringComparison.Ordinal);

        await using var next = await ServerProcess.StartAsync(folder["data"], server.Port);
        await Wait.UntilAsync(() => registration.IsConnected, "the instance has reconnected");
        Assert.False(registration.Completion.IsCompleted);
        Assert.Equal(generation, registration.Generation);
        var (_, shown) = await TestProcess.RunAsync(
            Built.CommandLine,
            ["service", "show", "orders", "--endpoints", next.Address]
        );
        Assert.Matches(@"(?m)^a\s.*passing", shown);
        Assert.Matches(@"(?m)^b\s.*passing", shown);

        // It deregisters while the server still runs.
        await registration.DisposeAsync();
    }
}
