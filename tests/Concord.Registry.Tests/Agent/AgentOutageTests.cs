using Concord.Agent;
using Concord.Agent.Forwarding;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Client.Subscriptions;
using Concord.Protocol.V1;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

/// <summary>Processes that start behind an agent while no server can be reached.</summary>
public sealed class AgentOutageTests : IDisposable
{
    private readonly AgentFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_masked_read_gets_the_saved_answer_of_a_service_unless_that_has_secrets()
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        var options = Options(TestClients.Dead()) with { SaveSecrets = true };
        foreach (var (application, mask) in new[] { ("plain", ""), ("hidden", "a mask") })
        {
            _folder.Save(
                options,
                "GetEffective",
                new GetEffectiveRequest
                {
                    View = new() { Application = application, Environment = "prod" },
                },
                new EffectiveConfiguration
                {
                    Settings =
                    {
                        new Setting
                        {
                            Key = "a",
                            Value = "1",
                            Mask = mask,
                        },
                    },
                }
            );
        }

        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, patience.Token);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress($"http://{agent.Address}");

        var hidden = ReadAsync("hidden");
        Assert.Equal("1", (await ReadAsync("plain")).Settings.Single().Value);
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => hidden);

        async Task<EffectiveConfiguration> ReadAsync(string application) =>
            await new Protocol.V1.Configs.ConfigsClient(channel).GetEffectiveAsync(
                new()
                {
                    View = new() { Application = application, Environment = "prod" },
                    Secrets = SecretAccess.Mask,
                },
                cancellationToken: patience.Token
            );
    }

    /// <summary>Otherwise a process without an answer would wait until a server is back.</summary>
    [Fact]
    public async Task Processes_get_saved_views_and_an_error_for_unknown_ones()
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        var options = Options(TestClients.Dead());
        _folder.Save(
            options,
            "ConfigView",
            new ViewId { Application = "orders", Environment = "prod" },
            new EffectiveConfiguration
            {
                Version = "v1",
                Release = 7,
                Revision = 9,
            }
        );
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, patience.Token);
        await using var process = new ConcordClient($"http://{agent.Address}");

        await using var known = process.Subscribe(new("orders", "prod"));
        await using var unknown = process.Subscribe(new("routing", "prod"));
        var newer = new SettingsSnapshot(new Dictionary<string, string>(), "v2", release: 8, revision: 12, []);
        await using var ahead = process.Subscribe(new("orders", "prod"), new() { Known = newer });

        Assert.Equal(7, (await known.WaitForServerAsync(patience.Token)).Release);
        await unknown.FirstAttempt.WaitAsync(patience.Token);
        Assert.Null(unknown.State.Refusal);
        Assert.Contains("never seen routing/prod", unknown.State.LastError, StringComparison.Ordinal);
        await ahead.FirstAttempt.WaitAsync(patience.Token);
        Assert.Same(newer, ahead.Current);
    }

    /// <summary>
    /// An agent is installed on a host whose services have settings from an earlier run. Services that are started
    /// later may have none.
    /// </summary>
    [Fact]
    public async Task The_agent_learns_a_view_that_a_process_had_before_the_agent_started()
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        await using var server = await FakeConfigServer.StartAsync(("a", "1"));
        await using var before = new ConcordClient(TestClients.Options(server.Endpoint));
        var known = await before.Subscribe(TestClients.Orders).WaitForServerAsync(patience.Token);

        var options = Options(server.Endpoint);
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, patience.Token);
        await using var process = new ConcordClient($"http://{agent.Address}");
        await process.Subscribe(TestClients.Orders, new() { Known = known }).WaitForServerAsync(patience.Token);

        var (store, view) = (_folder.OpenStore(options), new ViewId { Application = "orders", Environment = "dev" });
        await Wait.UntilAsync(
            () => store.Recall("ConfigView", view, EffectiveConfiguration.Parser)?.Version == known.Version,
            "the view is on the disk"
        );

        // The client tells the servers that it has settings, because they may have been removed.
        await server.NextAsync(static request => request.Subscribe?.KnownVersion.Length > 0);
    }

    [Fact]
    public async Task A_question_and_its_answer_pass_and_only_the_release_is_saved()
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        await using var server = await FakeConfigServer.StartAsync(("a", "1"));
        var options = Options(server.Endpoint);
        await using (var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, patience.Token))
        {
            await using var process = new ConcordClient($"http://{agent.Address}");
            process.Subscribe(
                TestClients.Orders,
                new()
                {
                    Judge = static one =>
                        one.Settings["a"] == "1" ? ConfigVerdict.Accepted : ConfigVerdict.Rejected("no"),
                }
            );
            Assert.NotEmpty((await server.NextSubscribeAsync()).Instance.Validator);
            await server.NextReportAsync();

            Assert.Equal("no", (await server.AskAsync(("a", "2"))).Reason);
        }

        var view = new ViewId { Application = "orders", Environment = "dev" };
        var saved = _folder.OpenStore(options).Recall("ConfigView", view, EffectiveConfiguration.Parser);
        Assert.Equal("1", saved?.Settings.Single().Value);
    }

    /// <summary>A member that is cut off refuses a subscription only if it names a newer revision.</summary>
    [Theory]
    [InlineData("", 0, 9)]
    [InlineData("older", 5, 9)]
    [InlineData("newer", 12, 12)]
    public async Task A_process_gets_no_older_release_than_the_saved_one(string version, long own, long asked)
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        await using var server = await FakeConfigServer.StartAsync(("a", "1"));
        server.FallSilent();
        var (options, view) = (Options(server.Endpoint), new ViewId { Application = "orders", Environment = "dev" });
        _folder.Save(options, "ConfigView", view, new EffectiveConfiguration { Version = "saved", Revision = 9 });
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, patience.Token);
        agent.Services.GetRequiredService<Concord.Agent.Cache.AnswerStore>().SoonMax = Wait.Bound;
        await using var process = new ConcordClient($"http://{agent.Address}");
        var known = own == 0 ? null : new SettingsSnapshot(new Dictionary<string, string>(), version, 1, own, []);

        await using var subscription = process.Subscribe(TestClients.Orders, new() { Known = known });

        var request = await server.NextAsync(static request => request.Subscribe is not null);
        Assert.Equal(asked, request.Subscribe.KnownRevision);
        Assert.Equal(known is null, request.Subscribe.KnownVersion.Length == 0);
        server.FailStreams(Grpc.Core.StatusCode.Unavailable);
        await subscription.FirstAttempt.WaitAsync(patience.Token);
        Assert.Equal(asked, subscription.Current?.Revision);
    }

    [Fact]
    public async Task A_process_does_not_go_back_to_older_instances()
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        var options = Options(TestClients.Dead());
        var filter = new InstanceFilter { Service = "shop" };
        var saved = new ListServiceInstancesResponse { Revision = 9, View = 1 };
        _folder.Save(options, "Watch", filter, saved);
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, patience.Token);
        await using var process = new ConcordClient($"http://{agent.Address}");

        Assert.True((await Assert.ThrowsAsync<ConcordServerException>(() => FirstAsync(12, view: 2))).IsTransient);
        Assert.Equal(saved, await FirstAsync(12, view: 1));
        Assert.Equal(saved, await FirstAsync(5, view: 3));

        async Task<ListServiceInstancesResponse> FirstAsync(long revision, ulong view)
        {
            using var call = new Concord.Protocol.V1.Registry.RegistryClient(process.Invoker).Watch(
                new()
                {
                    Filter = filter,
                    KnownRevision = revision,
                    KnownView = view,
                },
                cancellationToken: patience.Token
            );
            await call.ResponseStream.MoveNext(patience.Token);
            return call.ResponseStream.Current.Full;
        }
    }

    [Fact]
    public async Task A_restarted_agent_does_not_take_older_instances_from_a_member_without_a_leader()
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        await using var behind = await FakeConcord.StartAsync();
        var (options, log) = (Options(new(behind.Endpoint)), new AgentLog(NullLogger.Instance));
        var filter = new InstanceFilter { Service = "shop" };
        var saved = new ListServiceInstancesResponse { Revision = 50, View = 1 };
        var store = _folder.OpenStore(options);
        store.SoonMax = Wait.Bound;
        store.Remember("Watch", filter, saved);
        await using var client = new ConcordClient(new ConcordClientOptions { Endpoints = options.Endpoints });
        using var watches = new SharedWatches(
            new(TestAdmission.Create(), client, options, store, log),
            store,
            TimeProvider.System
        );

        using var reader = watches.Open(filter, saved.Revision, saved.View);

        Assert.Equal(saved, (await reader.NextAsync(patience.Token)).Full);
    }

    [Theory]
    [InlineData(0, SharedWatches.IdleMax)]
    [InlineData(4000, 2)]
    public async Task Only_a_few_watches_stay_open_without_followers(int instances, int staying)
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        var (options, log) = (Options(TestClients.Dead()), new AgentLog(NullLogger.Instance));
        var saved = new ListServiceInstancesResponse
        {
            Revision = 50,
            View = 1,
            Instances = { Enumerable.Range(0, instances).Select(static i => new ServiceInstance { Id = $"i{i}" }) },
        };
        var store = _folder.OpenStore(options);
        var filters = Enumerable
            .Range(0, staying + 3)
            .Select(static i => new InstanceFilter { Zone = $"z{i}" })
            .ToList();
        filters.ForEach(filter => store.Remember("Watch", filter, saved));
        await using var client = new ConcordClient(new ConcordClientOptions { Endpoints = options.Endpoints });
        using var watches = new SharedWatches(
            new(TestAdmission.Create(), client, options, store, log),
            store,
            TimeProvider.System
        );
        var readers = filters.ConvertAll(filter => watches.Open(filter));
        await Task.WhenAll(readers.Select(reader => reader.NextAsync(patience.Token)));

        readers[0].Dispose();
        using var returned = watches.Open(filters[0]);
        readers[1..].ForEach(static reader => reader.Dispose());

        Assert.Equal(staying + 1, watches.Count);
        Assert.False(returned.Shared.Stop.IsCancellationRequested);
        Assert.True(readers[1].Shared.Stop.IsCancellationRequested);
        Assert.False(readers[^1].Shared.Stop.IsCancellationRequested);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(600, true)]
    public async Task A_slow_process_gets_the_whole_view_instead_of_many_large_changes(int changed, bool isWhole)
    {
        var (options, log) = (Options(TestClients.Dead()), new AgentLog(NullLogger.Instance));
        var store = _folder.OpenStore(options);
        await using var client = new ConcordClient(new ConcordClientOptions { Endpoints = options.Endpoints });
        using var watches = new SharedWatches(
            new(TestAdmission.Create(), client, options, store, log),
            store,
            TimeProvider.System
        );
        using var reader = new SharedWatches.Reader(watches, new(new()) { HasView = true }, 0, 0);
        var instances = Enumerable.Range(0, changed).Select(static i => new ServiceInstance { Id = $"i{i}" });

        for (var i = 0; i < 10; i++)
        {
            reader.Send(new() { Delta = new() { Set = { instances } } });
        }

        Assert.Equal(isWhole, (await reader.NextAsync(TestContext.Current.CancellationToken)).Full is not null);
    }

    [Fact]
    public async Task A_process_gets_its_view_from_another_member_if_one_without_a_leader_does_not_know_it()
    {
        using var patience = new CancellationTokenSource(Wait.Bound);
        await using var one = await FakeConfigServer.StartAsync(("a", "1"));
        await using var other = await FakeConfigServer.StartAsync(("a", "1"));
        var options = Options(one.Endpoint) with { Endpoints = [one.Endpoint, other.Endpoint] };
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, patience.Token);
        var cutOff = agent.Services.GetRequiredService<ConcordClient>().CurrentEndpoint == one.Endpoint ? one : other;
        cutOff.Refuse(new() { Code = "no_leader", Message = "This member cannot tell." });
        await using var process = new ConcordClient($"http://{agent.Address}");

        var view = await process.Subscribe(TestClients.Orders).WaitForServerAsync(patience.Token);

        Assert.Equal("1", view.Settings["a"]);
    }

    [Fact]
    public async Task The_servers_count_as_away_only_after_the_time_to_pass_over_a_frozen_one()
    {
        var (options, log) = (Options(TestClients.Dead()), new AgentLog(NullLogger.Instance));
        await using var client = new ConcordClient(new ConcordClientOptions { Endpoints = options.Endpoints });
        var upstream = new Upstream(
            TestAdmission.Create(),
            client,
            options,
            new(TestAdmission.Create(), options, log),
            log
        );

        Assert.True(upstream.ProbeTimeout > EndpointProbe.Silence + client.Options.ConnectTimeout);
        upstream.Away("no server answers");
        Assert.Equal(TimeSpan.FromSeconds(2), upstream.ProbeTimeout);
    }

    [Fact]
    public async Task The_stream_of_a_process_is_not_opened_at_a_server_that_does_not_answer()
    {
        await using var server = await FakeConfigServer.StartAsync(("a", "1"));
        var (options, log) = (Options(server.Endpoint), new AgentLog(NullLogger.Instance));
        await using var client = new ConcordClient(
            new ConcordClientOptions { Endpoints = [TestClients.Dead(), server.Endpoint], SpreadOverEndpoints = false }
        );
        var upstream = new Upstream(
            TestAdmission.Create(),
            client,
            options,
            new(TestAdmission.Create(), options, log),
            log
        );

        await upstream.LeaveSilentServerAsync(TestContext.Current.CancellationToken);

        Assert.Equal(server.Endpoint, client.CurrentEndpoint);
    }

    private AgentOptions Options(Uri server) =>
        new()
        {
            Name = "a",
            Endpoints = [server],
            Listen = new(System.Net.IPAddress.Loopback, 0),
            GossipListen = new(System.Net.IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
        };
}
