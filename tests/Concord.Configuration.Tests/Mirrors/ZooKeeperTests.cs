using System.Text;
using Concord.Connectors;
using Concord.Tests.Cli;
using Concord.Tests.Redis;
using Concord.ZooKeeper;

namespace Concord.Tests.Mirrors;

/// <summary>
/// Tests what is special in ZooKeeper: a tree, documents in one node, rights on nodes, and a small limit for requests.
/// </summary>
public sealed class ZooKeeperTests(SharedZooKeeper shared)
{
    [SystemTest]
    [Fact]
    public async Task Settings_are_nodes_under_the_path_of_the_address_and_leave_no_empty_ones_behind()
    {
        var other = await shared.Store;
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "Pricing.Discount=0.25\nPricing.Steps.First=1\nGreeting=");
        await MirrorTests.AddAsync(concord, other.Url + "/fleet/config");
        await MirrorTests.HoldsAsync(
            other.Url + "/fleet/config",
            "Pricing/Discount=0.25 Pricing/Steps/First=1 Greeting="
        );
        await using var client = await ConnectAsync(other, null);
        Assert.Equal(
            "0.25",
            Encoding.UTF8.GetString((await client.GetAsync("/fleet/config/orders/Pricing/Discount", default))!.Data!)
        );
        Assert.Null((await client.GetAsync("/fleet/config/orders/Pricing", default))!.Data);

        await concord.ReleaseAsync("orders/prod", "Greeting=hello");
        await MirrorTests.HoldsAsync(other.Url + "/fleet/config", "Greeting=hello");
        Assert.Equal(["Greeting"], await client.GetChildrenAsync("/fleet/config/orders", default));
        Assert.Equal(["orders", "orders.concord"], (await client.GetChildrenAsync("/fleet/config", default))!.Order());
    }

    [SystemTest]
    [Fact]
    public async Task A_whole_document_is_one_node_and_comes_back_as_it_is()
    {
        var other = await shared.Store;
        await using var concord = await RedisPortServer.StartAsync();
        await concord.ReleaseAsync("orders/prod", "Pricing.Discount=0.25");
        await MirrorTests.AddAsync(concord, other.Url, "--store-key", "/documents/orders.json", "--document", "json");
        await MirrorTests.StateAsync(concord, static state => state is { Revision: > 0, Error: null });
        await using var client = await ConnectAsync(other, null);
        Assert.Equal(
            "{\n  \"Pricing\": {\n    \"Discount\": \"0.25\"\n  }\n}\n",
            Encoding.UTF8.GetString((await client.GetAsync("/documents/orders.json", default))!.Data!)
        );

        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        string[] import = ["config", "import", other.Url, "orders/dev", "--store-key", "/documents/orders.json"];
        var dry = await cli.RunAsync([.. import, "--dry-run"]);
        Assert.Contains("nothing was written", dry.Out, StringComparison.Ordinal);
        Assert.Contains("no drafts", (await cli.RunAsync("config", "drafts")).Out, StringComparison.OrdinalIgnoreCase);
        var run = await cli.RunAsync(import);
        Assert.Contains("Pricing:Discount", run.Out, StringComparison.Ordinal);
        var kept = await cli.RunAsync([.. import, "--references", "keep", "-o", "json"]);
        Assert.Contains("\"keepsReferences\": true", kept.Out, StringComparison.Ordinal);
    }

    [SystemTest]
    [Fact]
    public async Task Nodes_of_other_programs_come_over_as_a_draft()
    {
        var other = await shared.Store;
        await using var concord = await RedisPortServer.StartAsync();
        await using var client = await ConnectAsync(other, null);
        Assert.Null(
            await client.CommitAsync(
                [
                    // Curator creates the intermediate nodes with an empty text.
                    new CreateNode("/curator", [], AccessRule.Open),
                    new CreateNode("/curator/orders", [], AccessRule.Open),
                    new CreateNode("/curator/orders/Pricing", [], AccessRule.Open),
                    new CreateNode("/curator/orders/Pricing/Discount", "0.25"u8.ToArray(), AccessRule.Open),
                    new CreateNode("/curator/orders/Greeting", "${name}"u8.ToArray(), AccessRule.Open),
                ],
                default
            )
        );

        var run = await new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() }.RunAsync(
            "config",
            "import",
            other.Url + "/curator",
            "orders/dev",
            "--dry-run"
        );
        Assert.Equal(
            "Greeting = $${name}\nPricing:Discount = 0.25\n"
                + "2 settings for orders/dev/application; nothing was written\n",
            run.Out
        );
    }

    [SystemTest]
    [Fact]
    public async Task New_nodes_inherit_the_acl_of_their_parent_and_a_wrong_password_is_reported()
    {
        var other = await shared.Store;
        await using var ann = await ConnectAsync(other, "ann:secret");
        Assert.Null(await ann.CommitAsync([new CreateNode("/safe", null, [new(AccessRule.All, "auth", "")])], default));
        await using var settings = MirrorStores.Open(
            $"{other.Url.Replace("://", "://ann:secret@", StringComparison.Ordinal)}/safe",
            "orders"
        );
        Assert.True(await settings.ReplaceAsync(Settings("a", "1")));

        await using var stranger = await ConnectAsync(other, null);
        var refused = await Assert.ThrowsAsync<ZooKeeperException>(() => stranger.GetAsync("/safe/orders/a", default));
        Assert.Equal(ZooKeeperError.NoAuth, refused.Error);
        await using var wrong = MirrorStores.Open(
            $"{other.Url.Replace("://", "://ann:wrong@", StringComparison.Ordinal)}/safe",
            "orders"
        );
        Assert.Contains(
            "Check user and password",
            (await Assert.ThrowsAsync<MirrorException>(() => wrong.ReadAsync(default))).Remedy,
            StringComparison.Ordinal
        );
    }

    [SystemTest]
    [Fact]
    public async Task A_new_setting_below_a_closed_node_is_closed_too()
    {
        var other = await shared.Store;
        await using var ann = await ConnectAsync(other, "ann:secret");
        Assert.Null(
            await ann.CommitAsync(
                [
                    new CreateNode("/partly", null, AccessRule.Open),
                    new CreateNode("/partly/secrets", null, [new(AccessRule.All, "auth", "")]),
                ],
                default
            )
        );
        await using var settings = MirrorStores.Open(
            other.Url.Replace("://", "://ann:secret@", StringComparison.Ordinal),
            "partly"
        );
        Assert.True(
            await settings.ReplaceAsync(
                new(1, "c", new Dictionary<string, string> { ["a"] = "1", ["secrets/db/password"] = "2" })
            )
        );

        await using var stranger = await ConnectAsync(other, null);
        Assert.NotNull(await stranger.GetAsync("/partly/a", default));
        var refused = await Assert.ThrowsAsync<ZooKeeperException>(() =>
            stranger.GetAsync("/partly/secrets/db/password", default)
        );
        Assert.Equal(ZooKeeperError.NoAuth, refused.Error);
    }

    [SystemTest]
    [Fact]
    public async Task A_release_that_is_too_large_is_refused_and_changes_nothing()
    {
        var other = await shared.Store;
        await using var settings = MirrorStores.Open(other.Url, "large");
        Assert.True(await settings.ReplaceAsync(Settings("a", "1")));
        await settings.ReadAsync(default);
        var refused = await Assert.ThrowsAsync<MirrorException>(() =>
            settings.TryReplaceAsync(Settings("a", new string('x', 1024 * 1024)), default)
        );
        Assert.Contains("jute.maxbuffer", refused.Remedy, StringComparison.Ordinal);
        Assert.True((await settings.ReadAsync(default))!.HasValuesOf(Settings("a", "1")));
    }

    [Theory]
    [InlineData("a//b", "may be empty")]
    [InlineData("a/../b", "may be empty, '.' or '..'")]
    [InlineData("a\u0001", "not allowed there")]
    public async Task A_name_that_cannot_be_a_node_is_refused(string name, string reason)
    {
        await using var settings = MirrorStores.Open("zookeeper://127.0.0.1", "orders");
        var refused = await Assert.ThrowsAsync<MirrorException>(() =>
            settings.TryReplaceAsync(Settings(name, "1"), default)
        );
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("zookeeper://a:1,[::1]:2,c/config/", "zookeeper://a:1,[::1]:2,c:2181/config")]
    [InlineData("zookeepers://ann:p%40ss@a", "zookeepers://a:2181")]
    [InlineData("zookeeper://ann:p@x,y@a", "zookeeper://a:2181")]
    [InlineData("zookeeper://ann@a", "USER:PASSWORD@")]
    [InlineData("zookeeper://a,", "write zookeeper://HOST:PORT")]
    [InlineData("zookeeper://a/x//y", "may be empty")]
    [InlineData("zookeeper://a:1?b@c", "%3F")]
    public void An_address_may_name_several_servers_and_a_path(string url, string shown) =>
        Assert.Contains(
            shown,
            ZooKeeperAddress.Parse(url, out var problem)?.ToString() ?? problem,
            StringComparison.Ordinal
        );

    [SystemTest]
    [Fact]
    public async Task A_full_quota_is_reported_and_nothing_changes()
    {
        var other = await shared.Store;
        await using var settings = MirrorStores.Open(other.Url, "small");
        Assert.True(await settings.ReplaceAsync(Settings("a", "1")));
        await using var client = await ConnectAsync(other, null);
        Assert.Null(
            await client.CommitAsync(
                [
                    new CreateNode("/zookeeper/quota/small", null, AccessRule.Open),
                    new CreateNode(
                        "/zookeeper/quota/small/zookeeper_limits",
                        "count=-1,bytes=-1=;byteHardLimit=100;countHardLimit=-1"u8.ToArray(),
                        AccessRule.Open
                    ),
                    new CreateNode(
                        "/zookeeper/quota/small/zookeeper_stats",
                        "count=2,bytes=1"u8.ToArray(),
                        AccessRule.Open
                    ),
                ],
                default
            )
        );
        var refused = await Assert.ThrowsAsync<MirrorException>(async () =>
            await settings.ReplaceAsync(Settings("a", new('x', 200)))
        );
        Assert.Contains("setquota", refused.Remedy, StringComparison.Ordinal);
        Assert.True((await settings.ReadAsync(default))!.HasValuesOf(Settings("a", "1")));
    }

    [SystemTest]
    [Fact]
    public async Task A_long_ACL_counts_for_each_new_node()
    {
        var other = await shared.Store;
        await using var client = await ConnectAsync(other, null);
        AccessRule[] rules =
        [
            .. AccessRule.Open,
            .. Enumerable.Range(0, 200).Select(static i => new AccessRule(1, "ip", $"10.0.0.{i}")),
        ];
        Assert.Null(await client.CommitAsync([new CreateNode("/long-acl", null, rules)], default));
        var values = Enumerable.Range(0, 100).ToDictionary(static i => $"k{i}", static _ => "1");
        await using var store = MirrorStores.Open(other.Url, "long-acl");

        store.Limit = ReadLimit.Small;
        var refused = await Assert.ThrowsAsync<MirrorException>(() => store.ReplaceAsync(new(1, "c", values)));

        Assert.True(refused.IsTooLarge);
        store.Limit = ReadLimit.Full;
        Assert.True(await store.ReplaceAsync(new(1, "c", values)));
    }

    [Fact]
    public async Task A_read_of_many_nodes_stops_after_a_failure()
    {
        var asked = 0;

        await Assert.ThrowsAsync<IOException>(() =>
            ZooKeeperNodes.AskAllAsync(Enumerable.Repeat("/a", 10_000), _ =>
                Task.FromException<int>(new IOException($"call {++asked} has failed"))
            )
        );

        Assert.Equal(ZooKeeperClient.CallsMax, asked);
    }

    private static MirroredSettings Settings(string name, string value) =>
        new(1, "c", new Dictionary<string, string> { [name] = value });

    private static async Task<ZooKeeperClient> ConnectAsync(RealStore store, string? digest)
    {
        var url = new Uri(store.Url);
        return await ZooKeeperClient.OpenAsync(
            await StoreSocket.ConnectAsync(url.Host, url.Port, default),
            TimeSpan.FromSeconds(20),
            digest,
            default
        );
    }
}
