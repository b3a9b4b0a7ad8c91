using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Client;
using Concord.Protocol.V1;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

public sealed class FailoverTests
{
    [Fact]
    public async Task Behind_one_address_a_call_reconnects_with_the_configured_handler()
    {
        await using var server = await FakeConfigServer.StartAsync();
        await using var other = await FakeConfigServer.StartAsync();
        await using var balancer = new FreezingProxy(server.Endpoint);
        var (configured, connections) = (0, new List<Stream>());
        await using var client = new ConcordClient(
            TestClients.Options(balancer.Endpoint) with
            {
                ConfigureHandler = Configure,
            }
        );
        await client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken);

        server.FailCalls(StatusCode.Unavailable, "no leader", detail: null);
        balancer.Divert(other.Endpoint);
        await client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken);

        Assert.Equal((1, 1, 2), (other.ListCalls, configured, connections.Count));
        await Wait.UntilAsync(() => !connections[0].CanRead, "the drained connection is closed");

        void Configure(SocketsHttpHandler handler)
        {
            configured++;
            handler.PlaintextStreamFilter = (context, _) =>
            {
                connections.Add(context.PlaintextStream);
                return new(context.PlaintextStream);
            };
        }
    }

    [Fact]
    public async Task A_call_goes_on_to_the_next_endpoint_when_the_first_is_dead_and_stays_there()
    {
        await using var server = await FakeConfigServer.StartAsync();
        await using var client = WithoutHedging(TestClients.Dead(), server.Endpoint);

        await client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(server.Endpoint, client.CurrentEndpoint);
        Assert.Equal(1, server.ListCalls);
    }

    [Fact]
    public async Task When_nobody_answers_the_error_names_every_endpoint_and_is_transient()
    {
        var (first, second) = (TestClients.Dead(), TestClients.Dead());
        await using var client = new ConcordClient(TestClients.Options(first, second));

        var error = await Assert.ThrowsAsync<ConcordUnavailableException>(() =>
            client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken)
        );

        Assert.Contains(first.Authority, error.Message, StringComparison.Ordinal);
        Assert.Contains(second.Authority, error.Message, StringComparison.Ordinal);
        Assert.True(error.IsTransient);
        Assert.True(error.NothingSent);
    }

    /// <summary>The bytes that other programs send before or after they receive the first bytes of HTTP/2.</summary>
    [Theory]
    [InlineData("", "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")]
    [InlineData("", "-ERR unknown command\r\n")]
    [InlineData("SSH-2.0-OpenSSH_9.2\r\n", "")]
    [InlineData("", "")]
    public async Task Another_program_at_the_endpoint_is_reported_as_not_a_server(string greeting, string answer)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = Task.Run(async () =>
        {
            while (true)
            {
                using var connection = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
                var stream = connection.GetStream();
                try
                {
                    await stream.WriteAsync(Encoding.ASCII.GetBytes(greeting));
                    if (await stream.ReadAsync(new byte[256]) > 0)
                    {
                        await stream.WriteAsync(Encoding.ASCII.GetBytes(answer));
                    }
                }
                catch (IOException)
                {
                    // The client may close the connection right after the greeting. Its next attempt needs an answer.
                }
            }
        });
        await using var client = new ConcordClient(TestClients.Options(new Uri($"http://{listener.LocalEndpoint}")));

        var error = await Assert.ThrowsAsync<ConcordUnavailableException>(() =>
            client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken)
        );

        Assert.True(error.IsForeign, error.Message);
        Assert.Contains("something else answers there", error.Message, StringComparison.Ordinal);
        listener.Stop();
        await Assert.ThrowsAnyAsync<Exception>(() => serving);
    }

    [Fact]
    public async Task A_server_that_comes_back_is_used_at_once()
    {
        var server = await FakeConfigServer.StartAsync();
        await using var client = new ConcordClient(TestClients.Options(server.Endpoint));
        await client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken);
        await server.DisposeAsync();
        await Assert.ThrowsAsync<ConcordUnavailableException>(() =>
            client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken)
        );

        await using var again = await FakeConfigServer.StartAsync(server.Endpoint.Port);
        await client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(1, again.ListCalls);
    }

    [Fact]
    public async Task A_refusal_is_not_retried_elsewhere_and_has_field_and_remedy()
    {
        await using var server = await FakeConfigServer.StartAsync();
        await using var other = await FakeConfigServer.StartAsync();
        server.FailCalls(
            StatusCode.FailedPrecondition,
            "no",
            new ErrorDetail
            {
                Code = "conflict",
                Message = "Release 7 is newer.",
                Field = "expected_release",
                Remedy = "Look at the difference.",
                ExpectedRelease = 6,
                ActualRelease = 7,
            }
        );
        await using var client = WithoutHedging(server.Endpoint, other.Endpoint);

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken)
        );

        Assert.Equal(
            ("conflict", "expected_release", "Look at the difference."),
            (error.Code, error.Field, error.Remedy)
        );
        Assert.Equal("Release 7 is newer. Look at the difference.", error.Message);
        Assert.Equal(7, error.Detail.ActualRelease);
        Assert.False(error.IsTransient);
        Assert.Equal(0, other.ListCalls);
        Assert.Equal(server.Endpoint, client.CurrentEndpoint);
    }

    [Fact]
    public async Task A_read_goes_elsewhere_when_the_server_has_no_leader_and_so_do_those_after_it()
    {
        await using var server = await FakeConfigServer.StartAsync();
        await using var other = await FakeConfigServer.StartAsync();
        server.FailCalls(StatusCode.Unavailable, "no leader", detail: null);
        await using var client = WithoutHedging(server.Endpoint, other.Endpoint);

        await client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken);
        await client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken);

        Assert.Equal((1, 2), (server.ListCalls, other.ListCalls));
    }

    [Fact]
    public async Task When_no_server_has_a_leader_two_rounds_are_enough_to_say_so()
    {
        await using var server = await FakeConfigServer.StartAsync();
        server.FailCalls(StatusCode.Unavailable, "no leader", detail: null);
        await using var client = new ConcordClient(TestClients.Options(server.Endpoint));

        var error = await Assert.ThrowsAsync<ConcordServerException>(() =>
            client.Configs.ListApplicationsAsync(TestContext.Current.CancellationToken)
        );

        Assert.True(error.IsTransient);
        Assert.Equal(("Unavailable", 2), (error.Code, server.ListCalls));
    }

    [Fact]
    public async Task Giving_a_call_up_is_a_cancellation_not_an_outage()
    {
        await using var server = await FakeConfigServer.StartAsync();
        await using var client = new ConcordClient(TestClients.Options(server.Endpoint));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            client.Configs.ListApplicationsAsync(new CancellationToken(canceled: true))
        );
    }

    /// <summary>Its clock stands still. Otherwise a slow read is sent to a second server, and counted there.</summary>
    private static ConcordClient WithoutHedging(params Uri[] endpoints) =>
        new(TestClients.Options(endpoints) with { TimeProvider = new FakeTimeProvider() });
}
