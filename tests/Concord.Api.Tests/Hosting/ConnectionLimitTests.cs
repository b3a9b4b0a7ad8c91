using System.Net;
using System.Net.Sockets;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Server.Hosting;
using Concord.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Hosting;

public sealed class ConnectionLimitTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ConnectionsLog _log = new(NullLogger.Instance);

    [Fact]
    public void Beyond_the_limit_nobody_is_admitted_until_somebody_leaves()
    {
        var limit = new ConnectionLimit(2, _time, _log);
        var (first, second, third) = (Connection(), Connection(), Connection());

        Assert.True(limit.TryAdmit(first));
        Assert.True(limit.TryAdmit(second));
        Assert.False(limit.TryAdmit(third));
        Assert.Equal((2, 1L), (limit.Open, limit.Refused));

        first.Features.Get<ConnectionSlot>()!.Leave();
        first.Features.Get<ConnectionSlot>()!.Leave();
        Assert.Equal(1, limit.Open);
        Assert.True(limit.TryAdmit(third));
    }

    [Theory]
    [InlineData(6, "10.0.0.2", 0)]
    [InlineData(8, "10.0.0.2", 0)]
    [InlineData(6, "10.0.0.1", 5)]
    public void A_flood_does_not_push_a_service_into_the_reserve(int count, string service, int silentSeconds)
    {
        var limit = new ConnectionLimit(6, _time, _log) { Reserve = 2 };
        var flood = new Queue<ConnectionSlot>(Enumerable.Range(0, count).Select(_ => Admit("10.0.0.1")));
        for (var i = 0; i < count; i++)
        {
            flood.Dequeue().Leave();
            flood.Enqueue(Admit("10.0.0.1"));
        }

        _time.Advance(TimeSpan.FromSeconds(silentSeconds));

        Assert.False(Admit(service).IsReserve);
        Assert.False(Assert.Single(flood, static one => one.IsLost).IsReserve);

        ConnectionSlot Admit(string address)
        {
            var connection = Connection(address);
            Assert.True(limit.TryAdmit(connection));
            return connection.Features.Get<ConnectionSlot>()!;
        }
    }

    [Fact]
    public void The_busiest_address_loses_its_connections_and_cannot_return_at_once()
    {
        var limit = new ConnectionLimit(10, _time, _log);
        TestConnection[] busy = [Connection("10.0.0.1"), Connection("10.0.0.1")];
        TestConnection[] others = [Connection("10.0.0.2"), Connection("10.0.0.2"), Connection("10.0.0.2")];
        Assert.All([.. others, .. busy], (TestConnection one) => Assert.True(limit.TryAdmit(one)));

        var closed = limit.CloseBusiest(static address => address == "10.0.0.1" ? 1 << 20 : 0);

        Assert.Equal([("10.0.0.1", 2)], closed);
        Assert.All(busy, static one => Assert.True(one.IsAborted));
        Assert.All(others, static one => Assert.False(one.IsAborted));
        Assert.False(limit.TryAdmit(Connection("10.0.0.1")));
        Assert.True(limit.TryAdmit(Connection("10.0.0.2")));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(limit.TryAdmit(Connection("10.0.0.1")));
    }

    [Fact]
    public void Connections_from_before_a_timestamp_are_closed_once_and_their_clients_may_return()
    {
        var limit = new ConnectionLimit(10, _time, _log);
        TestConnection[] all = [Connection("10.0.0.1"), Connection("10.0.0.2"), Connection("10.0.0.1")];
        Assert.True(limit.TryAdmit(all[0]) && limit.TryAdmit(all[1]));
        _time.Advance(TimeSpan.FromSeconds(1));
        var timestamp = _time.GetTimestamp();
        Assert.True(limit.TryAdmit(all[2]));

        Assert.Equal(2, limit.CloseMadeBefore(timestamp));

        Assert.Equal([true, true, false], all.Select(static one => one.IsAborted));
        Assert.True(limit.TryAdmit(Connection("10.0.0.2")));
        Assert.Equal(0, limit.CloseMadeBefore(timestamp));
    }

    [Fact]
    public void Of_equally_busy_addresses_a_quarter_loses_its_connections()
    {
        var limit = new ConnectionLimit(100, _time, _log);
        var all = Enumerable.Range(1, 20).Select(static i => Connection($"10.0.0.{i}")).ToList();
        all.ForEach(one => limit.TryAdmit(one));

        limit.CloseBusiest(static _ => 1 << 20);

        Assert.Equal(5, all.Count(static one => one.IsAborted));
    }

    [Fact]
    public void The_longest_idle_connection_gives_way_and_one_with_a_request_stays()
    {
        var limit = new ConnectionLimit(3, _time, _log);
        TestConnection[] all = [Connection(), Connection(), Connection()];
        var places = all.Where(limit.TryAdmit).Select(static one => one.Features.Get<ConnectionSlot>()!).ToList();
        places.ForEach(static place => place.BeginRequest());
        places[0].BeginRequest();
        places[0].EndRequest();
        places[2].EndRequest();
        places[1].EndRequest();
        Assert.False(limit.TryAdmit(Connection()));

        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.True(limit.TryAdmit(Connection()));
        Assert.Equal([false, false, true], all.Select(static one => one.IsAborted));
    }

    [Fact]
    public void A_silent_connection_is_closed_for_a_new_one_and_an_active_one_stays()
    {
        var limit = new ConnectionLimit(2, _time, _log);
        var (speaks, silent) = (Connection(), Connection());
        limit.TryAdmit(speaks);
        limit.TryAdmit(silent);
        speaks.Features.Get<ConnectionSlot>()!.Spoke();
        Assert.False(limit.TryAdmit(Connection()));

        _time.Advance(TimeSpan.FromSeconds(6));
        Assert.True(limit.TryAdmit(Connection()));
        Assert.True(silent.IsAborted);
        Assert.False(speaks.IsAborted);
        Assert.False(limit.TryAdmit(Connection()));
    }

    [Fact]
    public void An_address_with_most_connections_gives_way_to_one_with_few()
    {
        var limit = new ConnectionLimit(6, _time, _log);
        var crowd = Enumerable.Range(0, 6).Select(_ => Connection("10.0.0.1")).ToList();
        Assert.All(crowd, one => Assert.True(limit.TryAdmit(one)));
        crowd.ForEach(static one => one.Features.Get<ConnectionSlot>()!.Spoke());
        Assert.False(limit.TryAdmit(Connection("10.0.0.1")));

        // The newest connections are closed, until the other address has half as many.
        Assert.True(limit.TryAdmit(Connection("10.0.0.2")));
        Assert.True(limit.TryAdmit(Connection("10.0.0.2")));
        Assert.False(limit.TryAdmit(Connection("10.0.0.2")));
        Assert.Equal([false, false, false, false, true, true], crowd.Select(static one => one.IsAborted));

        crowd.ForEach(static one => one.Features.Get<ConnectionSlot>()!.Leave());
        Assert.Equal(2, limit.Open);
    }

    [Fact]
    public void On_one_host_another_address_gets_no_place_of_others()
    {
        var limit = new ConnectionLimit(6, _time, _log) { IsOneHost = true };
        Assert.All(Enumerable.Range(0, 6), _ => Assert.True(limit.TryAdmit(Connection())));

        Assert.False(limit.TryAdmit(Connection("127.0.0.2")));
    }

    [Fact]
    public async Task A_connection_counts_until_its_last_answer_is_sent_and_is_closed_if_nobody_reads_it()
    {
        var limit = new ConnectionLimit(1, _time, _log);
        var connection = new UnreadConnection();
        limit.TryAdmit(connection);

        var served = ConnectionSlot.LeaveAtEnd(static _ => Task.CompletedTask)(connection);
        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.Equal(1, limit.Open);

        _time.Advance(TimeSpan.FromSeconds(1));
        await served;
        Assert.Equal(0, limit.Open);
    }

    /// <summary>One client opens as many calls as it can. Another client still gets half of the free ones.</summary>
    [Fact]
    public void No_address_takes_all_the_memory_for_calls()
    {
        var memory = new MemoryBudget(100);
        Assert.Equal(50, Enumerable.Range(0, 1000).Count(_ => memory.TryTake("greedy", 1)));
        Assert.Equal(25, Enumerable.Range(0, 1000).Count(_ => memory.TryTake("also greedy", 1)));
        Assert.False(memory.TryTake("modest", 26));
        Assert.True(memory.TryTake("modest", 12));
        Assert.Equal(87, memory.Used);

        memory.Give("greedy", 50);
        Assert.True(memory.TryTake("modest", 20));
        Assert.Equal(57, memory.Used);
    }

    [Fact]
    public async Task A_server_closes_connections_beyond_its_limit_and_serves_the_others()
    {
        await using var server = await ConcordServer.StartAsync(
            new()
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                MaxConnections = 3,
                LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
            }
        );
        using var http = new HttpClient();
        Assert.Equal(
            "ok\n",
            await http.GetStringAsync(new Uri(server.ClientUrls[0], "livez"), TestContext.Current.CancellationToken)
        );

        var sockets = new List<Socket>();
        for (var i = 0; i < 6; i++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 20_000 };
            sockets.Add(socket);
            try
            {
                await socket.ConnectAsync(
                    IPAddress.Loopback,
                    server.ClientUrls[0].Port,
                    TestContext.Current.CancellationToken
                );
            }
            catch (SocketException error) when (i >= 2 && error.SocketErrorCode == SocketError.ConnectionReset)
            {
                // The connection is already closed.
            }
        }

        // There is room for two silent connections in addition to the client. The server closes the others.
        Assert.All(sockets[2..], socket => Assert.Equal(0, Read(socket)));
        Assert.Equal(
            "ok\n",
            await http.GetStringAsync(new Uri(server.ClientUrls[0], "livez"), TestContext.Current.CancellationToken)
        );
        sockets.ForEach(socket => socket.Dispose());
    }

    [Fact]
    public async Task A_nearly_full_server_keeps_no_connection_open_between_requests()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await ConcordServer.StartAsync(
            new()
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                MaxConnections = 32,
                LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
            }
        );
        List<HttpClient> clients = [];
        List<bool> closes = [];

        for (var i = 0; i < 31; i++)
        {
            clients.Add(new());
            using var response = await clients[i].GetAsync(new Uri(server.ClientUrls[0], "v1/services"), cancellation);
            closes.Add(response.EnsureSuccessStatusCode().Headers.ConnectionClose == true);
        }

        Assert.Equal(30, closes.IndexOf(true));
        clients.ForEach(static client => client.Dispose());
    }

    [Theory]
    [InlineData(16L << 30, 1024L, 464)]
    [InlineData(16L << 30, 100L, 64)]
    [InlineData(192L << 20, 1_048_576L, 768)]
    [InlineData(64L << 30, null, 894_784)]
    [InlineData(768L << 20, null, 10_485)]
    public void The_limit_leaves_descriptors_and_memory_for_the_servers_own_work(
        long memoryBytes,
        long? descriptors,
        int most
    ) => Assert.Equal(most, ResourceLimits.Connections(memoryBytes, descriptors));

    [Theory]
    [InlineData(187L << 20, 51_013_221)]
    [InlineData(64L << 30, 8L << 30)]
    [InlineData(32L << 20, 16L << 20)]
    public void The_quota_follows_the_memory(long memoryBytes, long quotaBytes) =>
        Assert.Equal(quotaBytes, ResourceLimits.QuotaBytes(memoryBytes));

    private static int Read(Socket socket)
    {
        try
        {
            return socket.Receive(new byte[1]);
        }
        catch (SocketException error)
            when (error.SocketErrorCode is SocketError.ConnectionReset or SocketError.NotConnected)
        {
            return 0;
        }
    }

    private static TestConnection Connection(string address = "127.0.0.1") =>
        new() { RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 50_000) };

    private sealed class TestConnection : DefaultConnectionContext
    {
        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }

    /// <summary>Like the socket of the web server, it ends only when its bytes are sent or it is aborted.</summary>
    private sealed class UnreadConnection : DefaultConnectionContext
    {
        private readonly TaskCompletionSource _aborted = new();

        public override void Abort(ConnectionAbortedException abortReason) => _aborted.SetResult();

        public override async ValueTask DisposeAsync()
        {
            await _aborted.Task;
            await base.DisposeAsync();
        }
    }
}
