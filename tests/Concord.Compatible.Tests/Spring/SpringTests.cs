namespace Concord.Tests.Compatible;

public sealed class SpringTests
{
    [SystemTest]
    [Fact]
    public async Task The_real_client_reads_with_a_token_at_another_member_and_is_listed()
    {
        await using var host = await AdapterHost.StartAsync(members: 3, secure: true);
        await host.AllowAsync("read");
        await host.PublishAsync("orders/prod", """{"a":{"b":[1,"2"]},"on":false}""");
        var token = await host.CliAsync("token", "create", "orders", "--role", "r");

        var output = await NodeScript.RunAsync(
            "Spring/client.js",
            "cloud-config-client",
            $"{host.Url("spring", 2)}",
            token
        );

        Assert.Equal("""{"a":{"b":[1,"2"]},"on":false}""", output);
        await host.UntilPrintsAsync("config instances orders/prod", "delivered");
        await host.UntilPrintsAsync("config instances orders/prod -o json", "\"state\": \"applied\"");
    }

    [Fact]
    public async Task Profiles_labels_and_file_names_select_the_view()
    {
        await using var host = await AdapterHost.StartAsync();
        await host.PublishAsync("orders/default", """{"v":"default","n":1.10,"map":{"/a":1},"p":"$${PORT:1}"}""");
        await host.PublishAsync("orders/prod", """{"v":"old"}""");
        await host.PublishAsync("orders/prod", """{"v":"prod"}""");
        await host.PublishAsync("orders/prod@zone=eu", """{"v":"eu"}""");
        await host.PublishAsync("orders/prod/limits", """{"max":5}""");
        await host.PublishAsync("gateway-app/dev", """{"v":"edge"}""");
        await host.PublishAsync("orders/kafka", """{"k":1}""");
        await host.PublishAsync("dotted/prod", """{"spring":{"cloud.nacos":{"x":1}}}""");
        (string Request, int Status, string Part)[] cases =
        [
            ("GET /dotted/prod", 200, "spring.cloud.nacos.x"),
            ("GET /orders/default", 200, """{"v":"default","n":"1.10","map[/a]":1,"p":"${PORT:1}"}"""),
            ("GET /ORDERS/production,mysql/main", 200, "\"v\":\"prod\""),
            ("GET /orders/prod,kafka", 200, """{"k":1}},{"name":"orders-prod,kafka (prod)","source":{"v"""),
            ("GET /orders-prod,kafka.yml", 400, "Several profiles"),
            ("GET /orders/prod/2", 200, "\"v\":\"old\""),
            ("GET /orders/prod/zone=eu", 200, "\"v\":\"eu\""),
            ("GET /orders/prod/99", 404, "no release 99"),
            ("GET /orders/prod/feature(_)x", 404, "no label"),
            ("GET /gateway/dev", 200, "edge"),
            ("GET /gateway/default", 200, "\"propertySources\":[]"),
            ("GET /other/prod", 200, "\"propertySources\":[]"),
            ("GET /orders-prod.properties", 200, "v=prod\nn=1.10\nmap[/a]=1\np=${PORT:1}"),
            ("GET /2/orders-prod.json", 200, "\"old\""),
            ("GET /orders/prod/main/limits.yml", 200, "max: 5"),
            ("GET /orders/prod/other.yml?useDefaultLabel", 404, "Nothing is published"),
            ("POST /encrypt", 501, "concord config put"),
        ];

        foreach (var (request, status, part) in cases)
        {
            var accept = ("Accept", "application/vnd.spring-cloud.config-server.v2+json");
            (await host.SendAsync("spring", request, headers: accept)).Is(status, part);
        }
    }

    [Fact]
    public async Task Clients_for_dotnet_get_keys_that_they_can_bind()
    {
        await using var host = await AdapterHost.StartAsync();
        await host.PublishAsync("orders/default", """{"Log":{"A.B":"x","c d":1},"Hosts":["a"]}""");

        (await host.SendAsync("spring", "GET /orders/prod", headers: ("User-Agent", "Steeltoe/4.0.0"))).Is(
            200,
            """{"Log.A\\.B":"x","Log.c d":1,"Hosts[0]":"a"}"""
        );
        (await host.SendAsync("consul", "GET /v1/kv/config/orders/?keys", headers: ("Keep-Alive", "true"))).Is(
            200,
            """["config/orders/Hosts/0","config/orders/Log/A.B","config/orders/Log/c d"]"""
        );
        (await host.SendAsync("consul", "GET /v1/kv/config/orders/appsettings.json?raw")).Is(200, "\"A.B\": \"x\"");
    }

    [Fact]
    public async Task Each_environment_and_its_secrets_need_their_rights()
    {
        await using var host = await AdapterHost.StartAsync(secure: true, configure: Scenarios.WithSecrets);
        await host.PublishAsync("orders/default", """{"v":1}""");
        await host.PublishAsync("orders/no-profile", """{"v":3}""");
        await host.PublishAsync("orders/test", """{"v":2}""");
        await host.PublishSecretAsync("orders/prod", "password", "correct-horse");
        await host.AllowAsync("read");

        (await host.SendAsync("spring", "GET /actuator/health")).Is(200);
        (await host.SendAsync("spring", "GET /orders/prod")).Is(401);
        (await host.SendAsync("spring", "GET /orders/default", user: "alice:alice")).Is(200);
        (await host.SendAsync("spring", "GET /orders/test", user: "alice:alice")).Is(403);
        (await host.SendAsync("spring", "GET /orders/prod", user: "alice:alice")).Is(403, "read-secrets");
        await host.AllowAsync("read-secrets");
        (await host.SendAsync("spring", "GET /orders/prod", user: "alice:alice")).Is(200, "correct-horse");
    }
}
