using System.Net;
using System.Net.Sockets;
using Concord.Client;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

/// <summary>
/// One server of several is frozen, or its machine has vanished. Only the test moves the time, and no call comes near
/// its deadline.
/// </summary>
public sealed class FrozenEndpointTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private FakeConcord _behind = null!;
    private FakeConcord _healthy = null!;
    private FreezingProxy _proxy = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        (_behind, _healthy) = (await FakeConcord.StartAsync(), await FakeConcord.StartAsync());
        _proxy = new(new Uri(_behind.Endpoint));
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _behind.DisposeAsync();
        await _healthy.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_go_to_the_next_endpoint_when_the_first_takes_connections_and_says_nothing(bool isWrite)
    {
        _proxy.Freeze();
        await using var client = Client();

        await SoonAsync(
            isWrite
                ? client.Kv.PutAsync("a", "1", cancellationToken: Stop)
                : client.Kv.GetAsync("a", cancellationToken: Stop)
        );

        Assert.Single(_healthy.Kv.Requests);
        Assert.Equal(new Uri(_healthy.Endpoint), client.CurrentEndpoint);
    }

    [Fact]
    public async Task A_write_is_not_sent_to_a_server_that_has_frozen_while_nothing_was_asked_of_it()
    {
        await using var client = Client();
        await client.Kv.PutAsync("a", "1", cancellationToken: Stop);
        _time.Advance(TimeSpan.FromSeconds(5));
        _proxy.Freeze();

        await SoonAsync(client.Kv.PutAsync("a", "2", cancellationToken: Stop));

        Assert.Equal((1, 1), (_behind.Kv.Requests.Count, _healthy.Kv.Requests.Count));
    }

    [Fact]
    public async Task When_a_server_freezes_a_read_moves_to_another_one_and_a_write_is_not_repeated()
    {
        await using var client = Client();
        await client.Kv.PutAsync("a", "1", cancellationToken: Stop);
        _proxy.Freeze();
        var read = client.Kv.GetAsync("a", cancellationToken: Stop);
        var write = client.Kv.PutAsync("a", "2", cancellationToken: Stop);

        await SoonAsync(read);
        var error = await Assert.ThrowsAsync<ConcordUnavailableException>(() => SoonAsync(write));

        Assert.Equal((false, false), (error.NothingSent, error.TimedOut));
        Assert.Single(_healthy.Kv.Requests);
    }

    [Fact]
    public async Task When_the_time_aside_is_over_one_call_tries_the_endpoint_and_the_others_do_not_wait()
    {
        _proxy.Freeze();
        await using var client = Client(options =>
            options with
            {
                SpreadOverEndpoints = true,
                BackoffMin = TimeSpan.FromSeconds(20),
                BackoffMax = TimeSpan.FromSeconds(20),
            }
        );
        await SoonAsync(Task.WhenAll(Reads(2)));
        await Task.WhenAll(Reads(20)).WaitAsync(Wait.Bound, Stop);

        _time.Advance(TimeSpan.FromSeconds(20));
        var reads = Reads(20);
        await Wait.UntilAsync(() => reads.Count(one => one.IsCompletedSuccessfully) == 19, "all but one are answered");
        await SoonAsync(Task.WhenAll(reads));

        Task[] Reads(int count) =>
            [.. Enumerable.Range(0, count).Select(_ => client.Kv.GetAsync("a", cancellationToken: Stop))];
    }

    /// <summary>The server is running and answers other calls, but not this one.</summary>
    [Fact]
    public async Task A_read_that_takes_long_is_asked_elsewhere_as_well()
    {
        using var hangs = new ManualResetEventSlim();
        _behind.Kv.AfterRange = () => hangs.Wait(Stop);
        await using var client = Client();
        try
        {
            await SoonAsync(client.Kv.GetAsync("a", cancellationToken: Stop));
            Assert.Equal((1, 1), (_behind.Kv.Requests.Count, _healthy.Kv.Requests.Count));
        }
        finally
        {
            hangs.Set();
        }
    }

    [Fact]
    public async Task Signing_in_goes_to_the_next_endpoint_too_and_holds_up_nobody()
    {
        _proxy.Freeze();
        await using var server = await AuthServer.EnabledAsync();
        await using var client = Client(options =>
            options with
            {
                Endpoints = [_proxy.Endpoint, new(server.Url)],
                Credentials = new("root", "root"),
            }
        );

        await SoonAsync(
            Task.WhenAll(Enumerable.Range(0, 8).Select(i => client.Kv.PutAsync($"a{i}", "1", cancellationToken: Stop)))
        );

        Assert.Equal(new Uri(server.Url), client.CurrentEndpoint);
    }

    /// <summary>
    /// Nobody answers the attempt to connect, as if the machine were gone. Here the reason is that the queue of
    /// connections is full.
    /// </summary>
    [Fact]
    public async Task Of_a_machine_that_has_vanished_it_is_certain_that_nothing_was_sent()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Others refuse connections when the queue is full.");
        using var hole = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        hole.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        hole.Listen(0);
        var port = ((IPEndPoint)hole.LocalEndPoint!).Port;
        using var first = new TcpClient();
        await first.ConnectAsync(IPAddress.Loopback, port, Stop);
        await using var client = new ConcordClient(
            TestClients.Options(new Uri($"http://127.0.0.1:{port}")) with
            {
                ConnectTimeout = TimeSpan.FromMilliseconds(200),
            }
        );

        var error = await Assert.ThrowsAsync<ConcordUnavailableException>(() =>
            client.Kv.PutAsync("a", "1", cancellationToken: Stop)
        );

        Assert.True(error.NothingSent, error.Message);
    }

    private ConcordClient Client(Func<ConcordClientOptions, ConcordClientOptions>? change = null)
    {
        // The test clock runs fast. That must not make a healthy server look frozen.
        var options = TestClients.Options(_proxy.Endpoint, new Uri(_healthy.Endpoint)) with
        {
            TimeProvider = _time,
            CallTimeout = TimeSpan.FromMinutes(10),
            ConnectTimeout = TimeSpan.FromSeconds(10),
        };
        return new(change?.Invoke(options) ?? options);
    }

    /// <summary>Advances the time while it waits for a call.</summary>
    private async Task SoonAsync(Task call)
    {
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(50));
                return call.IsCompleted;
            },
            "the call has ended"
        );
        await call;
    }
}
