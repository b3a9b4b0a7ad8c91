using System.Text.Json;
using Concord.Tests.Cli;
using Concord.Tests.Client;

namespace Concord.Tests.Compatible;

/// <summary>The safety rules judge a value that old clients get, although the merged view hides it.</summary>
public sealed class OverriddenValueTests
{
    private const string Lower = "orders/prod/application@concord.section=1";
    private const string OfOtherProfile = "orders/default/application@concord.section=1+";
    private const string Schema =
        """{"required": ["host"], "properties": {"pool": {"type": "integer", "maximum": 9}}}""";

    [Theory]
    [InlineData("nacos", Lower)]
    [InlineData("nacos", OfOtherProfile)]
    [InlineData("apollo", Lower)]
    [InlineData("apollo", OfOtherProfile)]
    [InlineData("consul", Lower)]
    [InlineData("consul", OfOtherProfile)]
    public async Task Its_subscriber_is_previewed_and_becomes_the_canary(string system, string path)
    {
        await using var host = await StartAsync(system, path);
        using var client = new OldClient(host, system);
        var changed = await client.ListenAsync();
        await host.UntilPrintsAsync("config instances orders", "delivered");

        (await PublishAsync(host, path, "pool=2", isPreview: true)).Is(200, "The change reaches 1 connected instance.");
        var preview = await host.CliAsync("config", "publish", path, "-m", "test", "--dry-run");
        Assert.Contains($"{system}:{NameIn(system)}  1 instance", preview, StringComparison.Ordinal);

        await host.CliAsync("rollout", "start", path, "-m", "test", "--bake", "10m");
        await changed;
        Assert.Equal("2", await client.PoolAsync());

        changed = await client.ListenAsync();
        await host.CliAsync("rollout", "abort", "2");
        await changed;
        Assert.Equal("1", await client.PoolAsync());
    }

    [Theory]
    [InlineData("nacos", "names:0:document=orders/default")]
    [InlineData("nacos", "names:0:name=public/DEFAULT_GROUP/other.yaml")]
    [InlineData("apollo", "names:0:document=orders/default")]
    [InlineData("consul", "names:0:document=orders/default")]
    public async Task Taking_the_name_from_its_subscriber_needs_a_confirmation(string system, string edit)
    {
        await using var host = await StartAsync(system, Lower);
        using var client = new OldClient(host, system);
        var changed = await client.ListenAsync();
        await host.UntilPrintsAsync("config instances orders", "delivered");

        var refused = await PublishAsync(host, $"foreign-names/{system}", edit);

        Assert.Contains("in use by 1 connected instance", refused.Text, StringComparison.Ordinal);
        Assert.Equal("1", await client.PoolAsync());
        await host.CliAsync("config", "publish", "--all", "-m", "test", "--confirm", "delete");
        await changed;
    }

    [Theory]
    [InlineData(Lower)]
    [InlineData(OfOtherProfile)]
    public async Task A_subscriber_counts_only_for_the_releases_of_its_own_document(string path)
    {
        await using var host = await StartAsync("nacos", path);
        using var client = new OldClient(host, "nacos");
        var changed = await client.ListenAsync();
        await host.UntilPrintsAsync("config instances orders", "delivered");

        await host.StartRolloutAsync("pool=6");
        await host.UntilPrintsAsync("rollout status 2", "No connected instance");
        await host.CliAsync("rollout", "abort", "2");

        await host.CliAsync("config", "put", path, "pool=2");
        await host.CliAsync("config", "publish", path, "-m", "test");
        await changed;
        await Wait.UntilAsync(
            async () =>
                (await host.SendAsync("concord", "GET /v1/releases/4/outcome")).Json.GetProperty("delivered").GetInt32()
                == 1,
            "the release is delivered"
        );
    }

    [Fact]
    public async Task A_subscriber_at_another_member_is_counted()
    {
        await using var host = await StartAsync("nacos", Lower, members: 2);
        using var client = new OldClient(host, "nacos", member: 1);
        var changed = await client.ListenAsync();
        await host.CliAsync("config", "put", Lower, "pool=2");

        await host.UntilPrintsAsync("config publish orders/prod -m test --dry-run", "lower.yaml  1 instance");
        await host.CliAsync("rollout", "start", Lower, "-m", "test", "--bake", "10m");
        await changed;
    }

    [Theory]
    [InlineData("nacos", Lower)]
    [InlineData("apollo", Lower)]
    [InlineData("consul", OfOtherProfile)]
    [InlineData("spring", OfOtherProfile)]
    public async Task The_schema_refuses_only_a_wrong_value_that_the_release_brings(string system, string path)
    {
        await using var host = await StartAsync(system, path);
        await host.CliAsync("config", "put", path, "pool=10");
        await host.CliAsync("config", "publish", path, "-m", "test");
        await host.PipeAsync(Schema, "schema", "put", "orders", "--file", "-");

        (await PublishAsync(host, path, "other=1")).Is(201);
        (await PublishAsync(host, path, "pool=11")).Is(422, $"as {system}:{NameIn(system)} sees it");
        (await PublishAsync(host, path, "pool=$${POOL:3}")).Is(201);
    }

    [Fact]
    public async Task A_shared_file_is_judged_where_it_wins_in_the_order_of_spring()
    {
        await using var host = await AdapterHost.StartAsync();
        await MigrateSpringAsync(host);
        (await host.SendAsync("spring", "GET /orders-prod.properties")).Is(200, "pool=5");

        (await PublishAsync(host, "shared/default", "pool=100")).Is(201);
        (await PublishAsync(host, "shared/prod", "pool=100")).Is(422, "as spring:/orders/prod sees it");

        await host.CliAsync("config", "put", "shared/prod", "pool=7");
        Assert.Contains(
            "spring:/orders/prod",
            await host.CliAsync("config", "publish", "shared/prod", "-m", "test", "--dry-run"),
            StringComparison.Ordinal
        );
        await host.CliAsync("config", "publish", "shared/prod", "-m", "test");
        (await host.SendAsync("spring", "GET /orders-prod.properties")).Is(200, "pool=7");
    }

    [Fact]
    public async Task A_publisher_learns_nothing_about_an_importer_that_it_may_not_read()
    {
        await using var host = await AdapterHost.StartAsync(secure: true);
        await MigrateSpringAsync(host);
        await host.CliAsync("role", "grant-config", "r", "edit", "shared/*");
        await host.CliAsync("role", "grant-config", "r", "publish", "shared/*");

        var refusal = (await PublishAsync(host, "shared/prod", "pool=100", "alice:alice")).Is(422, "'pool'");
        var preview = (await PublishAsync(host, "shared/prod", "pool=7", "alice:alice", isPreview: true)).Is(
            200,
            "\"restricted\":true"
        );

        Assert.DoesNotMatch("orders|at most", refusal.Text + preview.Text);
    }

    private static string NameIn(string system) =>
        system switch
        {
            "nacos" => "public/DEFAULT_GROUP/lower.yaml",
            "apollo" => "prod/orders/default/lower",
            _ => "default/lower.yml",
        };

    /// <summary>Release 1 names the document, whose pool is 1. In the view of orders/prod it is 5.</summary>
    private static async Task<AdapterHost> StartAsync(string system, string path, int members = 1)
    {
        var host = await AdapterHost.StartAsync(members);
        var lower = new { name = NameIn(system), document = path };
        var higher = new { name = lower.name.Replace("lower", "higher"), document = "orders/prod" };
        var list = JsonSerializer.Serialize(new { version = 1, names = new[] { lower, higher } });
        await host.PipeAsync(list, "config", "put", $"foreign-names/{system}", "--format", "json", "--file", "-");
        await host.PipeAsync("pool: 1\n", "config", "put", path, "--format", "yaml", "--file", "-");
        await host.CliAsync("config", "put", "orders/default", "host=a");
        await host.CliAsync("config", "put", "orders/prod", "pool=5");
        await host.CliAsync("config", "publish", "--all", "-m", "test");
        return host;
    }

    private static async Task MigrateSpringAsync(AdapterHost host)
    {
        using var export = new TemporaryDirectory();
        export.Write("application.yml", "pool: 1\n");
        export.Write("application-prod.yml", "pool: 5\n");
        export.Write("orders.yml", "host: a\npool: 3\n");
        await host.CliAsync("migrate", "--from", "spring", export.Path);
        await host.CliAsync("config", "publish", "--all", "-m", "test");
        await host.PipeAsync(Schema, "schema", "put", "orders", "--file", "-");
    }

    private static async Task<Reply> PublishAsync(
        AdapterHost host,
        string path,
        string setting,
        string? user = null,
        bool isPreview = false
    )
    {
        await host.CliAsync("config", "put", path, setting);
        var names = path.Split('/');
        var body = new
        {
            targets = new[] { new { application = names[0], environment = names[1] } },
            message = "test",
            confirm = (string[])["others"],
            dryRun = isPreview,
            withPreview = isPreview,
        };
        return await host.SendAsync("concord", "POST /v1/releases", JsonSerializer.Serialize(body), user);
    }

    /// <summary>Reads and follows the named document as a client of that system does.</summary>
    private sealed class OldClient(AdapterHost host, string system, int member = 0) : IDisposable
    {
        private const string DataId = "lower.yaml";
        private const string ConsulKey = "GET /v1/kv/lower.yml?raw";

        private JavaClient? _nacos;

        public async Task<string> PoolAsync()
        {
            var text = system switch
            {
                "nacos" => $"{(await QueryAsync()).GetProperty("content")}",
                "apollo" => (await host.SendAsync(system, "GET /env/prod/configfiles/orders/default/lower")).Text,
                _ => (await host.SendAsync(system, ConsulKey)).Text,
            };
            return string.Concat(text.Where(char.IsAsciiDigit));
        }

        /// <returns>A task that completes when the server tells the client of a change.</returns>
        public async Task<Task> ListenAsync()
        {
            if (system == "nacos")
            {
                var held = new { dataId = DataId, md5 = $"{(await QueryAsync()).GetProperty("md5")}" };
                await _nacos!.CallAsync("ConfigBatchListenRequest", new { configListenContexts = new[] { held } });
                return _nacos.UntilPushedAsync(DataId);
            }

            if (system == "apollo")
            {
                return NotifiedAsync((await NotifiedAsync(-1)).Json[0].GetProperty("notificationId").GetInt64());
            }

            var index = (await host.SendAsync(system, ConsulKey)).Header("X-Consul-Index");
            return host.SendAsync(system, $"{ConsulKey}&index={index}");
        }

        public void Dispose() => _nacos?.Dispose();

        private async Task<JsonElement> QueryAsync()
        {
            _nacos ??= await JavaClient.ConnectAsync(host, member);
            return await _nacos.CallAsync("ConfigQueryRequest", new { dataId = DataId });
        }

        private async Task<Reply> NotifiedAsync(long id)
        {
            var known = Uri.EscapeDataString($$"""[{"namespaceName":"lower","notificationId":{{id}}}]""");
            var request = $"GET /env/prod/notifications/v2?appId=orders&cluster=default&notifications={known}";
            return (await host.SendAsync(system, request)).Is(200);
        }
    }
}
