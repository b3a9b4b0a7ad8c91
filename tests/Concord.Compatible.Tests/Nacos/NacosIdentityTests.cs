using System.Text.Json;
using Concord.Api.Compatible;
using Concord.Registry.Model;

namespace Concord.Tests.Compatible;

public sealed class NacosIdentityTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "nacos")
{
    [Theory]
    [InlineData("userService", "userservice")]
    [InlineData("orders.g-shop", "orders.g-shop")]
    [InlineData("providers:demo.Greeter::", "providers-demo-greeter---f416af7e8216218c")]
    [InlineData("订单", "3d5436ea23d2e9a2")]
    public void Concords_name_of_a_service_is_stable(string sent, string expected) =>
        Assert.Equal(expected, ForeignIdentity.NameOf(sent));

    [Fact]
    public void Any_two_names_give_two_valid_ones()
    {
        var random = new Random(80);
        var names = Enumerable
            .Range(0, 5000)
            .Select(_ => random.GetString("ab:.-_ 订/", random.Next(1, 90)))
            .ToHashSet();

        var own = names.Select(static one => RegistryNames.Service(ForeignIdentity.NameOf(one), "service"));

        Assert.Equal(names.Count, own.Distinct().Count());
    }

    [Theory]
    [InlineData("a-Pay", "G", "n1", "a-pay", "G", "n1")]
    [InlineData("a-group", "Shop", "n2", "a-group", "SHOP", "n2")]
    [InlineData("a-space", "G", "prod", "a-space", "G", "production")]
    [InlineData("a-public", "G", "", "a-public", "G", "default")]
    [InlineData("a-mark.g-x", "DEFAULT_GROUP", "n3", "a-mark", "x", "n3")]
    [InlineData("a:订单", "组", "n4", "a:订购", "组", "n4")]
    public async Task Names_that_differ_in_Nacos_keep_one_address_apart(
        string name,
        string group,
        string space,
        string otherName,
        string otherGroup,
        string otherSpace
    )
    {
        using var client = await ConnectAsync();
        object Body(bool isFirst, string type = "registerInstance") =>
            new
            {
                type,
                serviceName = isFirst ? name : otherName,
                groupName = isFirst ? group : otherGroup,
                @namespace = isFirst ? space : otherSpace,
                instance = new
                {
                    ip = "127.0.0.1",
                    port = 80,
                    instanceId = $"{isFirst}",
                },
            };

        await client.CallAsync("InstanceRequest", Body(true));
        await client.CallAsync("InstanceRequest", Body(false));
        Assert.Equal(["True"], await ListAsync(client, Body(true), "instanceId"));
        Assert.Equal(["False"], await ListAsync(client, Body(false), "instanceId"));
        var services = await client.CallAsync("ServiceListRequest", Body(true));
        Assert.Contains(name, services.GetProperty("serviceNames").Deserialize<string[]>()!);

        await client.CallAsync("InstanceRequest", Body(true, "deregisterInstance"));
        await client.CallAsync("InstanceRequest", Body(false));
        Assert.Empty(await ListAsync(client, Body(true), "instanceId"));
        Assert.Equal(["False"], await ListAsync(client, Body(false), "instanceId"));
    }

    [Fact]
    public async Task An_address_is_listed_as_sent_and_once_for_each_cluster()
    {
        using var client = await ConnectAsync();
        const string Ip = "[2001:db8:0:0:0:0:0:1]";
        await RegisterAsync("a-twice", "native", "http://[2001:db8::1]:80");
        var instances = Array.ConvertAll(["BJ", "上海"], static clusterName => new
        {
            ip = Ip,
            port = 80,
            clusterName,
        });

        await client.CallAsync("BatchInstanceRequest", new { serviceName = "a-twice", instances });

        Assert.Equal([Ip, Ip], await ListAsync(client, new { serviceName = "a-twice" }, "ip"));
        Assert.Equal(
            ["上海"],
            await ListAsync(client, new { serviceName = "a-twice", cluster = "上海" }, "clusterName")
        );
        var found = await client.CallAsync("ServiceQueryRequest", new { serviceName = "a-twice" });
        Assert.True(
            found.GetProperty("serviceInfo").GetProperty("lastRefTime").GetInt64()
                > DateTimeOffset.UtcNow.AddYears(100).ToUnixTimeMilliseconds()
        );
    }

    [Fact]
    public async Task A_batch_keeps_each_protocol_of_an_address_until_the_next_one_replaces_it()
    {
        using var client = await ConnectAsync();

        await client.CallAsync("BatchInstanceRequest", Batch("dubbo", "tri", "tri"));
        Assert.Equal(["dubbo", "tri"], await ProtocolsAsync());

        const string Update = "PUT /nacos/v1/ns/instance?serviceName=a-protocols&ip=127.0.0.1&port=80&accessToken=";
        (await Host.SendAsync("nacos", $"{Update}{SecuredCluster.Root}&enabled=false")).Is(200);
        Assert.Empty(await ProtocolsAsync());
        (await Host.SendAsync("nacos", $"{Update}{SecuredCluster.Root}&weight=0")).Is(200);
        Assert.Equal(["0", "0"], await ListAsync(client, Batch(), "weight"));

        await client.CallAsync("BatchInstanceRequest", Batch("tri"));
        Assert.Equal(["tri"], await ProtocolsAsync());

        async Task<IEnumerable<string>> ProtocolsAsync() =>
            (await ListAsync(client, Batch(), "metadata"))
                .Select(static one => $"{JsonElement.Parse(one).GetProperty("protocol")}")
                .Order(StringComparer.Ordinal);

        static object Batch(params string[] protocols) =>
            new
            {
                serviceName = "a-protocols",
                instances = protocols.Select(static protocol => new
                {
                    ip = "127.0.0.1",
                    port = 80,
                    metadata = new { protocol },
                }),
            };
    }

    [Fact]
    public async Task A_late_request_over_HTTP_does_not_remove_the_instance_of_a_connection()
    {
        using var client = await ConnectAsync();
        var body = new
        {
            type = "registerInstance",
            serviceName = "a-late",
            instance = new { ip = "127.0.0.1", port = 80 },
        };
        await client.CallAsync("InstanceRequest", body);

        const string Delete = "DELETE /nacos/v1/ns/instance?serviceName=a-late&ip=127.0.0.1&port=80&accessToken=";
        (await Host.SendAsync("nacos", Delete + SecuredCluster.Alice)).Is(200);

        Assert.Equal(["80"], await ListAsync(client, body, "port"));
    }

    [Fact]
    public async Task A_drain_survives_a_reconnection_and_ends_with_the_instance()
    {
        using JavaClient former = await ConnectAsync(),
            next = await ConnectAsync(member: 1);
        await former.CallAsync("InstanceRequest", Body("registerInstance"));
        await Host.CliAsync("service", "drain", "a-drained", "127.0.0.1:80");

        await next.CallAsync("InstanceRequest", Body("registerInstance"));
        Assert.Empty(await ListAsync(next, Body(""), "port"));

        await next.CallAsync("InstanceRequest", Body("deregisterInstance"));
        await next.CallAsync("InstanceRequest", Body("registerInstance"));
        Assert.Equal(["80"], await ListAsync(next, Body(""), "port"));

        static object Body(string type) =>
            new
            {
                type,
                serviceName = "a-drained",
                instance = new { ip = "127.0.0.1", port = 80 },
            };
    }

    private static async Task<List<string>> ListAsync(JavaClient client, object query, string field)
    {
        var found = await client.CallAsync("ServiceQueryRequest", query);
        return
        [
            .. found
                .GetProperty("serviceInfo")
                .GetProperty("hosts")
                .EnumerateArray()
                .Select(one => $"{one.GetProperty(field)}"),
        ];
    }

    private async Task<JavaClient> ConnectAsync(int member = 0)
    {
        var client = await JavaClient.ConnectAsync(Host, member);
        client.Token = SecuredCluster.Alice;
        return client;
    }
}
