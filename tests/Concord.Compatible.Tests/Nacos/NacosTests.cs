using System.Text.Json;
using Concord.Admission;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Redis;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible;

public sealed class NacosTests
{
    private const string Query = "ConfigQueryRequest";

    [SystemTest]
    [LinuxOnly("network namespaces")]
    [Fact]
    public async Task The_real_client_follows_settings_and_instances_and_survives_its_member()
    {
        Programs.Require("ip", "iproute2");
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a network namespace needs root");
        await using var host = await AdapterHost.StartAsync(members: 3, secure: true);
        await host.AllowAsync("read");
        await host.CliAsync("role", "grant", "r", "readwrite", "/concord/registry/instances/orders/", "--prefix");
        await host.PublishAsync("orders/prod", """{"v":1}""");
        using var home = new TemporaryDirectory();
        var ports = Enumerable.Range(0, 3).Select(member => $"{host.Url("nacos", member).Port}");
        await using var client = NodeScript.Start(
            "Nacos/client.js",
            "nacos-sdk-rust-binding-node",
            [home.Path, .. ports]
        );
        await client.UntilPrintsAsync("v: 1 at 81");
        var first = await host.UntilPrintsAsync("service show orders -o json", "127.0.0.1:81@prod");

        await host.StartRolloutAsync("v=2");
        await client.UntilPrintsAsync("v: 2 at 81");
        await host.CliAsync("rollout", "abort", "orders/prod");
        await client.UntilPrintsAsync("v: 1 at 81");

        await host.Cluster.StopAsync(2);
        await host.Cluster.LeaderAsync();
        await Wait.UntilAsync(
            async () =>
                await host.UntilPrintsAsync("service show orders -o json", "passing") is var now
                && Generation(now) > Generation(first),
            "it registers again"
        );
        await host.CliAsync("service", "register", "orders", "--id", "native", "--address", "http://127.0.0.1:82");
        await client.UntilPrintsAsync("v: 1 at 81,82");
        if (Tier.IsLong)
        {
            // This client repeats its configuration listeners only once a minute.
            await host.PublishAsync("orders/prod", """{"v":3}""");
            await client.UntilPrintsAsync("v: 3 at 81,82");
        }

        static long Generation(string json) =>
            JsonElement.Parse(json).GetProperty("instances")[0].GetProperty("generation").GetInt64();
    }

    [Fact]
    public async Task Data_ids_groups_and_namespaces_select_the_view()
    {
        var names = new Dictionary<string, string> { ["7f3a"] = "prod", ["SHOP"] = "DEFAULT_GROUP" };
        await using var host = await AdapterHost.StartAsync(configure: o =>
            o with
            {
                Compatible = o.Compatible with { NacosNames = names },
            }
        );
        await host.PublishAsync("my-app/default", """{"v":1}""");
        await host.PublishAsync("my-app/prod@zone=eu", """{"v":2}""");
        await host.PipeAsync("[1, 2]", "config", "put", "my-app/prod/rules", "--format", "text", "--file", "-");
        await host.CliAsync("config", "publish", "my-app/prod", "-m", "test");
        using var client = await JavaClient.ConnectAsync(host);

        await client.CallAsync(Query, new { dataId = "my-app.properties", tenant = "public" }, 0, "v=1");
        await client.CallAsync(Query, new { dataId = "my-app-prod.yml" }, 0, "v: 2");
        await client.CallAsync(
            Query,
            new
            {
                dataId = "my-app.yaml",
                tenant = "7f3a",
                group = "SHOP",
            },
            0,
            "v: 2"
        );
        await client.CallAsync(
            Query,
            new
            {
                dataId = "rules.json",
                tenant = "prod",
                group = "my-app",
            },
            0,
            "\"[1, 2]\""
        );
        await client.CallAsync(Query, new { dataId = "my-app-dev.yml", tenant = "prod" }, 0, "v: 2");
        await client.CallAsync(Query, new { dataId = "my-app-prod.yml", tenant = "shop" }, 0, "v: 2");
        await client.CallAsync(Query, new { dataId = "my-app" }, 300, "ConfigQueryResponse");
        await client.CallAsync(Query, new { dataId = "my-app-mysql.yaml" }, 300);
        await client.CallAsync(Query, new { dataId = 5 }, 400, "dataId");
        await client.CallAsync("ConfigPublishRequest", new { dataId = "my-app.yaml" }, 403, "read-only");
        await client.CallAsync("LockOperationRequest", new { }, 302, "ErrorResponse");
    }

    [Fact]
    public async Task A_profile_has_only_what_it_adds_and_its_listener_hears_when_that_changes()
    {
        await using var host = await AdapterHost.StartAsync();
        await host.PublishAsync("orders/default", """{"a":1}""");
        await host.PublishAsync("orders/mysql", """{"b":2}""");
        using var client = await JavaClient.ConnectAsync(host);
        var profile = new { dataId = "orders-mysql.yaml" };

        await client.CallAsync(Query, profile, 0, "\"b: 2");
        await client.CallAsync(Query, new { profile.dataId, tenant = "mysql" }, 0, @"a: 1\nb: 2");
        await client.CallAsync("ConfigBatchListenRequest", new { configListenContexts = new[] { profile } });
        await host.PublishAsync("orders/mysql", """{"a":1,"b":2}""");

        await client.UntilPushedAsync(profile.dataId);
    }

    [Fact]
    public async Task A_listener_needs_its_right_and_hears_of_a_new_configuration()
    {
        await using var host = await AdapterHost.StartAsync(secure: true);
        await host.AllowAsync("read");
        await host.PublishAsync("other/prod", """{"v":1}""");
        using var client = await JavaClient.ConnectAsync(host);
        var (own, other) = (new { dataId = "orders-prod.yaml" }, new { dataId = "other-prod.yaml" });
        await client.CallAsync(Query, own, 403);
        await client.CallAsync("InstanceRequest", Instance(81), 403);
        (await host.SendAsync("nacos", "POST /nacos/v1/auth/login?username=alice&password=wrong")).Is(403);
        using var http = new HttpClient();
        using var form = new FormUrlEncodedContent([new("password", "alice")]);
        var stop = TestContext.Current.CancellationToken;
        using var login = await http.PostAsync(
            new Uri(host.Url("nacos"), "/nacos/v3/auth/user/login?username=alice"),
            form,
            stop
        );
        client.Token = $"{JsonElement.Parse(await login.Content.ReadAsStringAsync(stop)).GetProperty("accessToken")}";

        var anonymous = host.Server()
            .Services.GetRequiredService<AdmissionControl>()
            .Budget(MemoryPool.AnonymousStreams);
        Assert.NotEqual(0, anonymous.Used);
        await client.CallAsync(Query, other, 403);
        Assert.Equal(0, anonymous.Used);
        await client.CallAsync("InstanceRequest", Instance(81), 403);
        await client.CallAsync("SubscribeServiceRequest", new { serviceName = "orders", subscribe = true }, 403);
        var listen = new { listen = true, configListenContexts = new[] { other, own } };
        await client.CallAsync("ConfigBatchListenRequest", listen, 0, "\"changedConfigs\":[]");
        await host.PublishAsync("orders/prod", """{"v":1}""");
        await client.UntilPushedAsync("orders-prod.yaml");

        await host.CliAsync("role", "revoke-config", "r", "orders/prod");
        await host.PublishAsync("orders/prod", """{"v":2}""");
        await client.CallAsync("ConfigQueryRequest", own, 403);

        await host.AllowAsync("read");
        await client.UntilPushedAsync("orders-prod.yaml");
    }

    [Fact]
    public async Task Instances_stay_in_their_namespace_and_group()
    {
        await using var host = await AdapterHost.StartAsync(configure: static options =>
            options with
            {
                Compatible = options.Compatible with { NacosHealthCheck = "none" },
            }
        );
        using var client = await JavaClient.ConnectAsync(host);
        await client.CallAsync("InstanceRequest", Instance(81, space: "test"));
        await client.CallAsync("PersistentInstanceRequest", Instance(82, group: "SHOP"));

        await client.CallAsync(
            "SubscribeServiceRequest",
            new { serviceName = "orders", subscribe = true },
            0,
            "\"hosts\":[]"
        );
        await client.CallAsync("ServiceQueryRequest", Instance(0, space: "prod"), 0, "\"hosts\":[]");
        await client.CallAsync("ServiceQueryRequest", Instance(0, group: "SHOP"), 0, "\"ephemeral\":false");
        await client.CallAsync(
            "ServiceListRequest",
            new
            {
                groupName = "SHOP",
                pageNo = 1,
                pageSize = int.MaxValue,
            },
            0,
            "[\"orders\"]"
        );
        await client.CallAsync("InstanceRequest", Instance(83));
        await client.UntilPushedAsync("\"port\":83");
        (await host.SendAsync("consul", "GET /v1/health/service/orders")).Is(200, "\"Port\":83");
        await client.CallAsync("InstanceRequest", Instance(83, type: "deregisterInstance"));
        await client.UntilPushedAsync("\"hosts\":[]");
        await client.CallAsync("ServiceQueryRequest", Instance(0, space: "test"), 0, "\"port\":81");
    }

    [SystemTest]
    [Fact]
    public async Task A_closed_connection_loses_only_the_instances_that_no_other_has_taken()
    {
        await using var host = await AdapterHost.StartAsync();
        using var next = await JavaClient.ConnectAsync(host);
        using (var former = await JavaClient.ConnectAsync(host))
        {
            var instances = Enumerable.Range(81, 2).Select(static port => new { ip = "127.0.0.1", port });
            await former.CallAsync("BatchInstanceRequest", new { serviceName = "orders", instances });
            await next.CallAsync("InstanceRequest", Instance(81));
        }

        await host.UntilPrintsAsync("service show orders", "connection of the instance broke");

        var found = await next.CallAsync(
            "ServiceQueryRequest",
            new { serviceName = "orders", healthyOnly = true },
            0,
            ":81"
        );
        Assert.Single(found.GetProperty("serviceInfo").GetProperty("hosts").EnumerateArray());
    }

    [SystemTest]
    [Fact]
    public async Task A_stream_ends_when_its_client_cannot_register_on_it_because_access_control_is_off()
    {
        await using var host = await AdapterHost.StartAsync(secure: true);
        using var client = await JavaClient.ConnectAsync(host);
        client.Token = "root:root";
        await client.CallAsync("InstanceRequest", Instance(81));
        await host.CliAsync("auth", "disable");

        await client.CallAsync("InstanceRequest", Instance(82), 503);

        // The calls keep the stream from ending for its silence.
        var stream = client.UntilEndedAsync();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        await Wait.UntilAsync(
            async () =>
            {
                await Record.ExceptionAsync(() => client.SendAsync("HealthCheckRequest", "{}"));
                return await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken) && stream.IsCompleted;
            },
            "the stream ends"
        );
    }

    private static object Instance(
        int port,
        string? space = null,
        string? group = null,
        string type = "registerInstance"
    ) =>
        new
        {
            type,
            @namespace = space,
            groupName = group,
            serviceName = "orders",
            instance = new { ip = "127.0.0.1", port },
        };
}
