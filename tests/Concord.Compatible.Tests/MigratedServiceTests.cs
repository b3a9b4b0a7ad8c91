using Concord.Tests.Cli;

namespace Concord.Tests.Compatible;

/// <summary>After a migration, a client finds its settings under the names that it has always asked for.</summary>
public sealed class MigratedServiceTests
{
    [Fact]
    public async Task Spring_gets_shared_profiles_and_its_placeholders()
    {
        await using var host = await MigrateAsync(
            "spring",
            ("application-docker.yml", "db.host: docker"),
            ("gateway.yml", "server.port: ${PORT:80}\nroutes: [a]")
        );

        (await host.SendAsync("spring", "GET /gateway/docker")).Is(
            200,
            """{"db.host":"docker"}},{"name":"gateway.yml","source":{"server.port":"${PORT:80}","routes[0]":"a"}"""
        );
        (await host.SendAsync("spring", "GET /new/docker")).Is(200, """{"db.host":"docker"}""");
    }

    [Fact]
    public async Task A_share_opens_the_shared_files_of_one_profile()
    {
        await using var host = await AdapterHost.StartAsync(secure: true, configure: Scenarios.WithSecrets);
        await MigrateAsync(
            host,
            "spring",
            ("application.yml", "a: any\n---\nspring.config.activate.on-profile: prod\nb: section"),
            ("application-prod.yml", "c: prod"),
            ("application-dev.yml", "c: dev"),
            ("orders.yml", "d: own")
        );
        await host.AllowAsync("read");
        (await GetAsync("/orders/prod")).Is(403);

        await host.CliAsync("config", "share", "shared", "--with", "orders");

        (await GetAsync("/orders/prod")).Is(200, "\"a\":\"any\"").Is(200, "section").Is(200, "\"c\":\"prod\"");
        (await GetAsync("/orders/dev")).Is(403);
        (await GetAsync("/other/prod")).Is(403);

        Task<Reply> GetAsync(string path) => host.SendAsync("spring", $"GET {path}", user: "alice:alice");
    }

    [Theory]
    [InlineData("订单api")]
    [InlineData("api_with_a_name_that_is_longer_than_the_sixty_three_allowed_characters")]
    public async Task A_name_that_needs_a_hash_is_found(string name)
    {
        await using var host = await MigrateAsync("spring", ($"{name}.yml", "a: own"), ("api.yml", "a: other"));

        (await host.SendAsync("spring", $"GET /{name}/default")).Is(200, """{"a":"own"}""");
    }

    [Fact]
    public async Task Java_gets_the_same_names_from_keys_and_documents()
    {
        const string Source = """
            cors: {'[/**]': {age: 1}}
            hosts: {'[a.example.com]': {ports: [2]}}
            level: {com.shop: INFO, com.shop.db: DEBUG}
            """;
        const string Yaml = """
            cors:
              "[/**]":
                age: 1
            hosts:
              "[a.example.com]":
                ports:
                  - 2
            level:
              com:
                shop: "INFO"
                shop.db: "DEBUG"
            """;
        await using var host = await MigrateAsync("spring", ("edge-prod.yml", Source));

        (await host.SendAsync("spring", "GET /edge-prod.yml")).Is(200, Yaml);
        (await host.SendAsync("spring", "GET /edge-prod.properties")).Is(
            200,
            "cors[/**].age=1\nhosts[a.example.com].ports[0]=2\nlevel.com.shop=INFO\nlevel.com.shop.db=DEBUG"
        );
        (await host.SendAsync("spring", "GET /edge/prod")).Is(200, "hosts[a.example.com].ports[0]");
        (await host.SendAsync("consul", "GET /v1/kv/config/edge,prod/?keys")).Is(200, "hosts[a.example.com]/ports[0]");
        (await host.SendAsync("apollo", "GET /env/prod/configs/edge/default/application")).Is(200, "cors[/**].age");
        (await host.SendAsync("apollo", "GET /dotnet/env/prod/configs/edge/default/application.yml")).Is(
            200,
            "shop:db"
        );
        (await host.SendAsync("spring", "GET /edge-prod.json")).Is(200, "shop:db");
    }

    [Fact]
    public async Task Nacos_gets_profiles_and_verbatim_rules()
    {
        await using var host = await MigrateAsync(
            "nacos",
            ("DEFAULT_GROUP/Order-Service.yaml", "a: 1"),
            ("DEFAULT_GROUP/Order-Service-prod.yaml", "b: 2"),
            ("DEFAULT_GROUP/flow-rules", "[1, 2]")
        );
        using var client = await JavaClient.ConnectAsync(host);

        await client.CallAsync("ConfigQueryRequest", new { dataId = "Order-Service-prod.yaml" }, 0, "\"b: 2");
        await client.CallAsync("ConfigQueryRequest", new { dataId = "Order-Service.yaml" }, 0, "a: 1");
        await client.CallAsync("ConfigQueryRequest", new { dataId = "flow-rules" }, 0, "\"[1, 2]\"");
    }

    [Fact]
    public async Task Apollo_gets_its_cluster_and_a_namespace_with_a_reserved_name()
    {
        await using var host = await MigrateAsync(
            "apollo",
            ("ann/Orders/PRO/Orders+default+application.properties", "db.pool=1"),
            ("ann/Orders/PRO/Orders+East+application.properties", "db.pool=2"),
            ("ann/Orders/PRO/Orders+default+flags.properties", "beta=on")
        );

        (await host.SendAsync("apollo", "GET /env/prod/configs/Orders/default/flags")).Is(200, """{"beta":"on"}""");
        (await host.SendAsync("apollo", "GET /env/prod/configs/Orders/East/application")).Is(
            200,
            """{"db.pool":"2"}"""
        );
    }

    [Fact]
    public async Task A_shared_answer_needs_its_rights_and_names_need_an_owner()
    {
        await using var host = await AdapterHost.StartAsync(secure: true, configure: Scenarios.WithSecrets);
        await MigrateAsync(
            host,
            "spring",
            ("orders.yml", "a: 1"),
            ("orders-prod.yml", "password: hunter2"),
            ("orders-dev.yml", "b: 1")
        );
        await host.AllowAsync("read");

        (await host.SendAsync("spring", "GET /orders/prod", user: "root:root")).Is(200, "hunter2");
        (await host.SendAsync("spring", "GET /orders/prod", user: "alice:alice")).Is(403, "read-secrets");
        (await host.SendAsync("spring", "GET /orders/dev", user: "alice:alice")).Is(403);
        await host.AllowAsync("read-secrets");
        (await host.SendAsync("spring", "GET /orders/prod", user: "alice:alice")).Is(200, "hunter2");

        await host.CliAsync("role", "grant-config", "r", "publish", "*");
        await host.CliAsync("config", "put", "foreign-names/spring/orders.default", "names:0:document=orders/dev");
        var publish = """{"targets": [{"application": "foreign-names", "environment": "spring"}], "message": "m"}""";
        (await host.SendAsync("concord", "POST /v1/releases", publish, "alice:alice")).Is(403, "owner");
    }

    [Fact]
    public async Task A_consul_client_notices_an_abort_after_a_release_has_passed_its_rollout()
    {
        const string Query = "GET /v1/kv/settings/orders,prod/data?raw";
        var json = """[{"key": "settings/orders,prod/data", "value": "YTogMQpiOiAxCg=="}]""";
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, "consul", ("kv.json", json));
        var reply = (await host.SendAsync("consul", Query)).Is(200, "a: 1\nb: 1\n");

        await NextAsync("a: 2\nb: 1\n", async () =>
        {
            await host.UntilPrintsAsync("config instances orders/prod", "delivered");
            await host.StartRolloutAsync("a=2");
        });
        await NextAsync("a: 2\nb: 2\n", async () =>
        {
            await host.CliAsync("config", "put", "orders/prod", "b=2");
            await host.CliAsync("config", "publish", "orders/prod", "-m", "test");
        });
        await NextAsync("a: 1\nb: 2\n", () => host.CliAsync("rollout", "abort", "2"));

        async Task NextAsync(string expected, Func<Task> change)
        {
            var index = reply.Header("X-Consul-Index");
            var next = host.SendAsync("consul", $"{Query}&index={index}");
            await change();
            reply = (await next).Is(200, expected);
            Assert.NotEqual(index, reply.Header("X-Consul-Index"));
        }
    }

    private static async Task<AdapterHost> MigrateAsync(string system, params (string Name, string Text)[] files)
    {
        var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        await MigrateAsync(host, system, files);
        return host;
    }

    private static async Task MigrateAsync(AdapterHost host, string system, params (string Name, string Text)[] files)
    {
        using var export = new TemporaryDirectory();
        foreach (var (name, text) in files)
        {
            Directory.CreateDirectory(Path.Combine(export.Path, Path.GetDirectoryName(name)!));
            export.Write(name, text);
        }

        await host.CliAsync([
            "migrate",
            "--from",
            system,
            export.Path,
            "--confirm=differences",
            .. system == "consul" ? (string[])["--prefix", "settings"] : [],
        ]);
        await host.CliAsync("config", "publish", "--all", "-m", "test");
    }
}
