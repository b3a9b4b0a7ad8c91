using System.Net.Sockets;
using System.Text;
using Concord.Api;
using Concord.Client;
using Concord.Client.Registry;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Compatible.Dns;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible;

/// <summary>What each API answers at a member that is cut off, while the others have changed the data.</summary>
[SystemTest]
public sealed class LonelyMemberTests(LonelyMemberTests.Partition cluster) : IClassFixture<LonelyMemberTests.Partition>
{
    private const string Instances = "GET /v1/services/stock/instances";

    [Theory]
    [InlineData("concord", "GET /v1/apps/shop/prod/effective", "old-value")]
    [InlineData("concord", "POST /v1/apps/shop/prod/effective/poll?wait=0", "old-value")]
    [InlineData("concord", "POST /v1/apps/shop/prod/effective/poll", "old-value")]
    [InlineData("concord", Instances, "old-host")]
    [InlineData("spring", "GET /shop/prod", "old-value")]
    [InlineData("consul", "GET /v1/health/service/stock", "old-host")]
    [InlineData("consul", "GET /v1/health/service/stock?index=1&wait=1ms&stale", "old-host")]
    [InlineData("eureka", "GET /eureka/apps", "old-host")]
    public async Task A_service_that_starts_gets_what_the_member_has_marked_as_stale(
        string api,
        string request,
        string old
    )
    {
        var reply = (await cluster.AskAsync(api, request, cluster.Service)).Is(200, old);

        Assert.Equal(("true", true), (reply.Header("Concord-Stale"), reply.Headers.ConnectionClose));
        Assert.Null((await cluster.AskAsync(api, request, cluster.Service, member: 0)).Is(200).Header("Concord-Stale"));
    }

    [Theory]
    [InlineData("concord", "GET /v1/apps/cart/prod/effective")]
    [InlineData("concord", "POST /v1/apps/cart/prod/effective/poll?wait=0")]
    [InlineData("concord", "GET /v1/apps/cart/prod/configurations/application")]
    [InlineData("concord", $"{Instances}/new")]
    [InlineData("concord", "GET /v1/services/billing/instances")]
    [InlineData("spring", "GET /cart/prod")]
    [InlineData("consul", "GET /v1/health/service/billing")]
    [InlineData("eureka", "GET /eureka/apps/STOCK/new")]
    [InlineData("eureka", "GET /eureka/apps/delta")]
    [InlineData("apollo", "GET /env/prod/configs/shop/default/later")]
    public async Task What_the_others_would_serve_is_not_called_missing_or_forbidden(string api, string request)
    {
        var reply = (await cluster.AskAsync(api, request, cluster.Service)).Is(503, "leader");

        Assert.True(reply.Headers.ConnectionClose);
        (await cluster.AskAsync(api, request, cluster.Service, member: 0)).Is(200);
    }

    [Fact]
    public async Task A_nacos_client_is_sent_to_another_member_instead_of_deleting_its_copy()
    {
        var monitor = cluster.Host.Server(cluster.Lonely).Services.GetRequiredService<LeaderMonitor>();
        await AskAsync(member: 0, code: 0, "ConfigQueryResponse");
        while (true)
        {
            var lost = monitor.Lost;
            try
            {
                await AskAsync(cluster.Lonely, code: 503, "ErrorResponse");
                return;
            }
            catch (Exception) when (lost.IsCancellationRequested)
            {
                // The member ends all its streams from time to time.
            }
        }

        async Task AskAsync(int member, int code, string type)
        {
            using var client = await JavaClient.ConnectAsync(cluster.Host, member);
            client.Token = cluster.Service;
            var name = new
            {
                dataId = "later.json",
                tenant = "prod",
                group = "shop",
            };
            await client.CallAsync("ConfigQueryRequest", name, code, type);
        }
    }

    [Fact]
    public async Task Polls_for_changes_are_refused()
    {
        var list = (await cluster.AskAsync("concord", Instances, cluster.Service)).Json;
        const string Poll = "POST /v1/apps/shop/prod/effective/poll";
        var view = (await cluster.AskAsync("concord", $"{Poll}?wait=0", cluster.Service)).Json.GetProperty("id");
        var since = list.GetProperty("revision");

        (await cluster.AskAsync("concord", $"{Instances}?since={since}&wait=1ms", cluster.Service)).Is(
            503,
            "no_leader"
        );
        (await cluster.AskAsync("concord", $"{Poll}?from={view}&wait=1ms", cluster.Service)).Is(503, "no_leader");
        (await cluster.AskAsync("consul", $"GET /v1/catalog/services?index={since}&wait=1ms", cluster.Service)).Is(503);
        (await cluster.AskAsync("consul", "GET /v1/kv/config/shop,prod/?recurse&index=2&wait=1ms", cluster.Service)).Is(
            503
        );
    }

    [Fact]
    public async Task A_session_that_it_has_missed_is_not_called_ended()
    {
        (await cluster.AskAsync("concord", Instances, cluster.LaterSession, member: 0)).Is(200);
        (await cluster.AskAsync("concord", Instances, cluster.LaterSession)).Is(503, "no_leader");
    }

    [Fact]
    public async Task A_write_is_refused_as_not_accepted_and_a_serializable_read_works()
    {
        const string Key = """ "key": "aw==" """;

        (await cluster.AskAsync("concord", "DELETE /v1/services/stock/instances/old", cluster.Root)).Is(
            503,
            "no_leader"
        );
        (await cluster.AskAsync("concord", "POST /v3/kv/put", cluster.Root, body: $"{{{Key}}}")).Is(503, "no leader");
        (await cluster.AskAsync("concord", "POST /v3/kv/range", cluster.Root, body: $"{{{Key}}}")).Is(503, "no leader");
        var serializable = $$"""{{{Key}}, "serializable": true}""";
        (await cluster.AskAsync("concord", "POST /v3/kv/range", cluster.Root, body: serializable)).Is(200);
    }

    [Theory]
    [InlineData("config get shop/prod", "new-value")]
    [InlineData("config get cart/prod", "cart-value")]
    [InlineData("service show stock", "new-host")]
    [InlineData("flag on shop/prod checkout -m test", "checkout")]
    public async Task A_command_whose_first_endpoint_is_the_member_uses_another(string command, string output)
    {
        var run = await cluster.RunAsync(command, cluster.Lonely, 0);

        Assert.True(run.ExitCode == 0 && run.Out.Contains(output, StringComparison.Ordinal), $"{run}");
    }

    [Fact]
    public async Task The_client_takes_the_stale_answer_if_no_other_member_answers()
    {
        var options = TestClients.Options(cluster.Host.Url("concord", cluster.Lonely), TestClients.Dead());
        await using var client = new ConcordClient(
            options with
            {
                Credentials = ConcordCredentials.FromToken(cluster.Service),
            }
        );

        var found = await client.Registry.ListInstancesAsync(
            InstanceFilter.Of("stock"),
            TestContext.Current.CancellationToken
        );

        Assert.Equal("old", Assert.Single(found.Instances).Id);
    }

    [Fact]
    public async Task A_subscription_with_a_later_right_starts_at_another_member()
    {
        var options = TestClients.Options(cluster.Host.Url("concord", cluster.Lonely), cluster.Host.Url("concord"));
        await using var client = new ConcordClient(
            options with
            {
                Credentials = ConcordCredentials.FromToken(cluster.Service),
                SpreadOverEndpoints = false,
            }
        );

        await using var subscription = client.Subscribe(new("cart", "prod"));

        var first = await subscription.WaitForServerAsync(TestContext.Current.CancellationToken);
        Assert.Equal("cart-value", first.Settings["a"]);
    }

    [Theory]
    [InlineData(true, "new-value")]
    [InlineData(false, "old-value")]
    public async Task A_subscription_starts_with_stale_settings_only_if_no_other_member_answers(
        bool hasOther,
        string value
    )
    {
        var other = hasOther ? cluster.Host.Url("concord") : TestClients.Dead();
        await using var client = new ConcordClient(
            TestClients.Options(cluster.Host.Url("concord", cluster.Lonely), TestClients.Dead(), other) with
            {
                Credentials = ConcordCredentials.FromToken(cluster.Service),
                SpreadOverEndpoints = false,
            }
        );

        await using var subscription = client.Subscribe(new("shop", "prod"));
        await subscription.FirstAttempt;

        Assert.Equal(value, subscription.Current?.Settings["a"]);
    }

    [Fact]
    public async Task Dns_and_the_redis_port_do_not_say_that_a_name_is_missing()
    {
        Assert.Equal(
            "ServerFailure",
            await DnsTests.LookUpAsync(cluster.Host, "billing.service.consul", member: cluster.Lonely)
        );

        var port = cluster.Host.Server(cluster.Lonely).RedisUrls[0];
        using var redis = new TcpClient(port.Host, port.Port);
        using var answers = new StreamReader(redis.GetStream());
        string[] commands =
        [
            $"AUTH service {cluster.Service}",
            "EXISTS shop/prod",
            "EXISTS cart/prod",
            "HLEN shop/prod/later",
        ];
        var replies = new List<string>();
        foreach (var command in commands)
        {
            await redis.Client.SendAsync(Encoding.UTF8.GetBytes(command + "\r\n"));
            replies.Add((await answers.ReadLineAsync(TestContext.Current.CancellationToken))!.Split(' ')[0]);
        }

        Assert.Equal(["+OK", ":1", "-MASTERDOWN", "-MASTERDOWN"], replies);
    }

    /// <summary>One of three members has missed a release, a replaced instance, new rights and a sign-in.</summary>
    public sealed class Partition : IAsyncLifetime
    {
        private readonly PeerProxies _network = new();

        internal AdapterHost Host { get; private set; } = null!;

        public int Lonely { get; private set; }

        /// <summary>The token of a service.</summary>
        public string Service { get; private set; } = "";

        public string Root { get; private set; } = "";

        public string LaterSession { get; private set; } = "";

        public async ValueTask InitializeAsync()
        {
            Host = await AdapterHost.StartAsync(3, secure: true, options =>
                _network.Route(options) with
                {
                    ListenRedisUrls = [new("redis://127.0.0.1:0")],
                }
            );
            await Host.PublishAsync("shop/prod", """{"a": "old-value"}""");
            await Host.PublishAsync("cart/prod", """{"a": "cart-value"}""");
            await RegisterAsync("stock", "old");
            await GrantAsync("shop", "stock");
            Service = await Host.CliAsync("token", "create", "service", "--role", "r");
            Root = await Host.CliAsync("token", "create", "operator", "--role", "root");

            // The commands of the fixture go to the first member. A linearizable read brings the other one up to date.
            Lonely = await Host.Cluster.LeaderAsync() == 1 ? 2 : 1;
            await Host.Server(Lonely).Replica.ReadAsync(default);
            _network.Of(new(Host.Cluster.PeerUrl(Lonely))).Freeze();
            var monitor = Host.Server(Lonely).Services.GetRequiredService<LeaderMonitor>();
            await Wait.UntilAsync(() => monitor.IsCutOff, "the member is cut off");

            await Host.PublishAsync("shop/prod", """{"a": "new-value"}""");
            await Host.PublishAsync("shop/prod/later", """{"b": 1}""");
            await RegisterAsync("stock", "new");
            await RegisterAsync("billing", "new");
            await Host.CliAsync("service", "deregister", "stock", "old");
            await GrantAsync("cart", "billing");
            var login = await Host.SendAsync(
                "concord",
                "POST /v1/rpc/Identities/Login",
                """{"user": "root", "password": "root", "machine": "desk"}"""
            );
            LaterSession = login.Is(200).Json.GetProperty("token").GetString()!;

            Task RegisterAsync(string service, string id) =>
                Host.CliAsync("service", "register", service, "--id", id, "--address", $"http://{id}-host:80");

            async Task GrantAsync(string application, string service)
            {
                await Host.CliAsync("role", "grant-config", "r", "read", application);
                await Host.CliAsync(
                    "role",
                    "grant",
                    "r",
                    "read",
                    $"/concord/registry/instances/{service}/",
                    "--prefix"
                );
            }
        }

        public async ValueTask DisposeAsync()
        {
            await Host.DisposeAsync();
            await _network.DisposeAsync();
        }

        /// <param name="member">Null is the one that is cut off.</param>
        internal Task<Reply> AskAsync(
            string api,
            string request,
            string token,
            int? member = null,
            string? body = null
        ) =>
            Host.SendAsync(api, request, body, member: member ?? Lonely, headers: ("Authorization", $"Bearer {token}"));

        internal Task<CliRun> RunAsync(string command, params int[] members) =>
            new CliStart
            {
                Endpoint = string.Join(',', members.Select(Host.Cluster.ClientUrl)),
                Variables = new Dictionary<string, string> { ["CONCORD_TOKEN"] = Root },
                Time = TimeProvider.System,
            }.RunAsync([.. command.Split(' '), "--timeout", "50"]);
    }
}
