using Concord.Api.Compatible;
using Concord.Api.Compatible.Nacos;

namespace Concord.Tests.Compatible;

/// <summary>Replays what Dubbo 3.3 sends. Alice may register the applications that begin with "a".</summary>
public sealed class DubboTests(SecuredCluster cluster) : SecuredClusterTests(cluster, "nacos")
{
    private const string Query = "ConfigQueryRequest";
    private const string Publish = "ConfigPublishRequest";

    [Fact]
    public async Task Providers_add_themselves_to_a_mapping_and_its_listener_hears_of_it()
    {
        using JavaClient provider = await ConnectAsync(0),
            consumer = await ConnectAsync(1);
        var name = new { dataId = "demo.Greeter", group = "mapping" };
        await provider.CallAsync("ServiceQueryRequest", new { serviceName = "Dubbo-Nacos-Test" }, 0, "\"hosts\":[]");
        await consumer.CallAsync(Query, name, 300);
        await consumer.CallAsync("ConfigBatchListenRequest", new { configListenContexts = new[] { name } });

        await PublishAsync("a1", "0");
        await consumer.UntilPushedAsync(name.dataId);
        await PublishAsync("a2", "0", 500);
        await PublishAsync("a1,foreign", new Answer("a1").Md5, 403);
        await PublishAsync("a1,a2", new Answer("a1").Md5);
        await consumer.UntilPushedAsync(name.dataId);

        await consumer.CallAsync(Query, name, 0, "\"a1,a2\"");
        await consumer.CallAsync(
            Query,
            new
            {
                name.dataId,
                name.group,
                tenant = "test",
            },
            300
        );

        Task PublishAsync(string content, string casMd5, int code = 0) =>
            provider.CallAsync(
                Publish,
                new
                {
                    name.dataId,
                    name.group,
                    content,
                    casMd5,
                },
                code
            );
    }

    [Fact]
    public async Task A_program_removes_only_its_own_applications_from_a_mapping()
    {
        const string Mapping = "/nacos/v1/cs/configs?group=mapping&dataId=demo.Shared&accessToken=";
        (await SendAsync($"POST {Mapping}{SecuredCluster.Root}&content=a1,foreign", user: null)).Is(200);

        (await SendAsync($"POST {Mapping}{SecuredCluster.Alice}&content=a1", user: null)).Is(403, "foreign");
        (await SendAsync($"DELETE {Mapping}{SecuredCluster.Alice}", user: null)).Is(403, "foreign");
        (await SendAsync($"POST {Mapping}{SecuredCluster.Alice}&content=foreign", user: null)).Is(200);

        Assert.Equal("foreign", (await SendAsync($"GET {Mapping}{SecuredCluster.Alice}", user: null)).Text);
    }

    [Theory]
    [InlineData("dubbo", "demo.Clock:1.0::provider:a1", "{}", 0)]
    [InlineData("dubbo", "demo.Clock:::consumer:a1", "{}", 0)]
    [InlineData("8779b9e7a01b9c86b40a6adccd846b42", "a1", """{"app":"a1"}""", 0)]
    [InlineData("AB79B9E7A01B9C86B40A6ADCCD846B42", "a1", """{"app":"a1"}""", 0)]
    [InlineData("8779b9e7a01b9c86b40a6adccd846b42", "a1.json", """{"limit":1}""", 403)]
    [InlineData("dubbo", "demo.Clock:::provider:foreign", "{}", 403)]
    [InlineData("dubbo", "dubbo.properties", "a=1", 403)]
    [InlineData("dubbo", "demo.Clock::.condition-router", "{}", 403)]
    [InlineData("mapping", "limits.properties", "a=1", 403)]
    public async Task A_program_writes_only_its_own_metadata(string group, string dataId, string content, int code)
    {
        using var client = await ConnectAsync(2);

        await client.CallAsync(
            Publish,
            new
            {
                group,
                dataId,
                content,
            },
            code
        );

        var read = await client.CallAsync(Query, new { group, dataId }, code == 0 ? 0 : 300);
        Assert.Equal(
            code == 0 ? content : null,
            read.TryGetProperty("content", out var text) ? text.GetString() : null
        );
        await client.CallAsync("ConfigRemoveRequest", new { group, dataId }, group == "dubbo" ? code : 0);
        await client.CallAsync(Query, new { group, dataId }, 300);
    }

    [Fact]
    public async Task Metadata_is_bounded_and_hidden_from_those_who_may_not_see_its_application()
    {
        using JavaClient alice = await ConnectAsync(0),
            root = await ConnectAsync(0, SecuredCluster.Root);
        var name = new { group = "dubbo", dataId = "demo.Vault:::provider:private" };

        await root.CallAsync(
            Publish,
            new
            {
                name.group,
                name.dataId,
                content = "{}",
            }
        );
        var content = $$"""{"a":"{{new string('x', DubboMetadata.ContentBytesMax)}}"}""";
        await root.CallAsync(
            Publish,
            new
            {
                name.group,
                name.dataId,
                content,
            },
            500,
            "more than"
        );

        await alice.CallAsync(Query, name, 403);
        await alice.CallAsync(Query, new { name.group, dataId = new string('x', 200) + "::.configurators" }, 300);
    }

    [Fact]
    public async Task Metadata_never_hides_a_configuration()
    {
        using var client = await ConnectAsync(0, SecuredCluster.Root);
        var name = new
        {
            group = "mapping",
            dataId = "owners.txt",
            tenant = "hidden",
        };
        var write = new
        {
            name.group,
            name.dataId,
            name.tenant,
            content = "a1",
        };
        await client.CallAsync(Publish, write);
        await client.CallAsync(
            "ConfigBatchListenRequest",
            new
            {
                configListenContexts = new[]
                {
                    new
                    {
                        name.group,
                        name.dataId,
                        name.tenant,
                        md5 = new Answer("a1").Md5,
                    },
                },
            }
        );

        await Host.PipeAsync("ann", "config", "put", "mapping/hidden/owners", "--format", "text", "--file", "-");
        await Host.CliAsync("config", "publish", "mapping/hidden", "-m", "test");

        await client.UntilPushedAsync(name.dataId);
        await client.CallAsync(Publish, write, 403, "read-only");
        await client.CallAsync(Query, name, 0, "\"ann\"");
    }

    [Fact]
    public async Task Old_revisions_go_unless_an_instance_uses_them()
    {
        using var client = await ConnectAsync(0);
        var metadata = new Dictionary<string, string> { ["dubbo.metadata.revision"] = $"{0:x32}" };
        await client.CallAsync(
            "InstanceRequest",
            new
            {
                type = "registerInstance",
                serviceName = "a-old",
                groupName = "eu",
                instance = new
                {
                    ip = "127.0.0.1",
                    port = 0,
                    metadata,
                },
            }
        );

        for (var revision = 0; revision < DubboMetadata.RevisionsKept + 2; revision++)
        {
            await client.CallAsync(
                Publish,
                new
                {
                    dataId = "a-old",
                    group = $"{revision:x32}",
                    content = """{"app":"a-old"}""",
                }
            );
        }

        foreach (var (revision, code) in new[] { (0, 0), (1, 300), (2, 0) })
        {
            await client.CallAsync(Query, new { dataId = "a-old", group = $"{revision:x32}" }, code);
        }
    }

    [Fact]
    public async Task A_migration_leaves_metadata_out_and_keeps_rules()
    {
        await using var store = new MigratedStore();

        await store.MigrateAsync(
            "nacos",
            new(),
            ("mapping/demo.Greeter", "a1"),
            ("dubbo/a1.tag-router", "force: true\n")
        );

        Assert.Null(store.Nacos("", "demo.Greeter", "mapping"));
        Assert.Equal("force: true\n", store.Nacos("", "a1.tag-router", "dubbo"));
    }

    private async Task<JavaClient> ConnectAsync(int member, string user = SecuredCluster.Alice)
    {
        var client = await JavaClient.ConnectAsync(Host, member);
        client.Token = user;
        return client;
    }
}
