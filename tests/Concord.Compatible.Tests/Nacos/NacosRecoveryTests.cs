using Concord.AccessControl;
using Concord.Store;
using Concord.Tests.Client;
using Grpc.Core;

namespace Concord.Tests.Compatible;

/// <summary>Nacos' clients cannot be changed, so each of them must get what makes it try again.</summary>
public sealed class NacosRecoveryTests
{
    private const string Query = "ConfigQueryRequest";

    private static readonly object Orders = new { dataId = "orders-prod.yaml" };

    [SystemTest]
    [Fact]
    public async Task A_client_that_has_to_register_again_sees_its_stream_fail()
    {
        await using var host = await AdapterHost.StartAsync();
        using JavaClient running = await JavaClient.ConnectAsync(host),
            second = await JavaClient.ConnectAsync(host);
        await running.CallAsync("InstanceRequest", Body("registerInstance"));
        await second.CallAsync("InstanceRequest", Body("registerInstance"));
        await second.CallAsync("InstanceRequest", Body("deregisterInstance"));

        await running.UntilEndedAsync();

        // The server also closes the connection, which the library may report as another error.
        Assert.NotEqual(StatusCode.OK, running.EndStatus());

        static object Body(string type) =>
            new
            {
                type,
                serviceName = "orders",
                instance = new { ip = "127.0.0.1", port = 81 },
            };
    }

    [Fact]
    public async Task A_notice_during_a_read_is_repeated()
    {
        await using var host = await AdapterHost.StartAsync();
        await host.PublishAsync("orders/prod", """{"v":1}""");
        using var client = await FrameClient.ConnectAsync(host, repeatsHeaders: true);
        await client.CallAsync("ConfigBatchListenRequest", new { configListenContexts = new[] { Orders } });
        Assert.Equal("v: 1", await client.QueryAsync("orders-prod.yaml"));

        await host.PublishAsync("orders/prod", """{"v":2}""");

        await client.UntilNoticesAsync(2);
        Assert.Equal("v: 2", await client.QueryAsync("orders-prod.yaml"));
    }

    [Fact]
    public async Task A_token_survives_a_restart_at_any_age_and_ends_with_its_user()
    {
        var ttl = TimeSpan.FromMinutes(5);
        await using var host = await AdapterHost.StartAsync(secure: true, configure: options =>
            options with
            {
                AuthTokenTtl = ttl,
            }
        );
        await host.AllowAsync("read");
        await host.CliAsync("user", "add", "bob:bob", "--role", "r");
        await host.PublishAsync("orders/prod", """{"v":1}""");
        await Wait.UntilAsync(() => host.Server().Replica.Has(Feature.NacosTokens), "the member knows its level");
        var (kept, revoked) = (await SignInAsync(host, "alice", "alice"), await SignInAsync(host, "bob", "bob"));
        (
            await host.SendAsync(
                "concord",
                "GET /v1/apps/orders/prod/effective",
                headers: ("Authorization", $"Bearer {kept}")
            )
        ).Is(401);
        using (var before = await FrameClient.ConnectAsync(host, repeatsHeaders: true, revoked))
        {
            Assert.Equal("v: 1", await before.QueryAsync("orders-prod.yaml"));
            await host.CliAsync("user", "delete", "bob");
            Assert.Equal("403", await before.QueryAsync("orders-prod.yaml"));
        }

        await host.Cluster.StopAsync(0);
        ttl = TimeSpan.FromMilliseconds(1);
        await host.Cluster.StartAsync(0);
        await host.Cluster.LeaderAsync();

        using var client = await JavaClient.ConnectAsync(host);
        client.Token = kept;
        await client.CallAsync(Query, Orders, 0, "v: 1");
        client.Token = revoked;
        await client.CallAsync(Query, Orders, 403);
    }

    [Fact]
    public async Task A_right_password_gives_a_token_before_access_control_is_enabled()
    {
        await using var host = await AdapterHost.StartAsync();
        await host.CliAsync("role", "add", "r");
        await host.CliAsync("user", "add", "alice:alice", "--role", "r");
        await host.AllowAsync("read");
        await host.PublishAsync("orders/prod", """{"v":1}""");
        var token = "";
        await Wait.UntilAsync(
            async () => (token = await SignInAsync(host, "alice", "alice")) != "none",
            "it has a token"
        );
        Assert.Equal("none", await SignInAsync(host, "alice", "wrong"));

        await host.EnableAuthAsync(members: 1);

        using var client = await JavaClient.ConnectAsync(host);
        client.Token = token;
        await client.CallAsync(Query, Orders, 0, "v: 1");
    }

    [Fact]
    public async Task A_sign_in_gives_an_ordinary_token_until_all_members_are_upgraded()
    {
        await using var host = await AdapterHost.StartAsync(configure: static options =>
            options with
            {
                DefersNewFeatures = true,
            }
        );
        await host.CliAsync("user", "add", "alice:alice");
        Assert.Equal("none", await SignInAsync(host, "alice", "alice"));
        await host.EnableAuthAsync(members: 1);

        var token = await SignInAsync(host, "root", "root");

        (await host.SendAsync("concord", "GET /v1/services", headers: ("Authorization", $"Bearer {token}"))).Is(200);
    }

    [Theory]
    [InlineData("nothing", "alice")]
    [InlineData("the key", null)]
    [InlineData("the password", null)]
    [InlineData("the issuer", null)]
    public async Task An_early_token_counts_only_under_the_first_key_and_its_password(string changed, string? expected)
    {
        await using var host = await AdapterHost.StartAsync();
        await host.CliAsync("user", "add", "alice:alice");
        using var issuer = new SignedTokens(1, TimeSpan.FromDays(1), TimeProvider.System) { AllowsEarly = true };
        using var other = new SignedTokens(1, TimeSpan.FromDays(1), TimeProvider.System);
        var token = issuer.Issue(host.Server().Replica.View.Auth, "alice");
        await host.EnableAuthAsync(members: 1);
        var state = host.Server().Replica.View.Auth;
        state = changed switch
        {
            "the key" => state with { FormerKey = state.Key },
            "the password" => state with { Users = state.Users.SetItem("alice", state.Users["root"]) },
            _ => state,
        };

        var verdict = await (changed == "the issuer" ? other : issuer).RecogniseAsync(state, token);

        Assert.Equal(expected, verdict.Caller?.User);
    }

    private static async Task<string> SignInAsync(AdapterHost host, string user, string password)
    {
        var login = await host.SendAsync("nacos", $"POST /nacos/v1/auth/login?username={user}&password={password}");
        return $"{login.Is(200).Json.GetProperty("accessToken")}";
    }
}
