using Concord.Connectors;
using Concord.Tests.Cli;
using Concord.Tests.Redis;

namespace Concord.Tests.Mirrors;

/// <summary>Tests the import: the settings that services read from another store become a draft.</summary>
[SystemTest]
public sealed class StoreImportTests(SharedZooKeeper zooKeeper)
{
    [Theory]
    [InlineData("redis", ":")]
    [InlineData("etcd", "/")]
    [InlineData("zookeeper", "/")]
    public async Task A_dry_run_shows_the_settings_and_an_import_drafts_them(string kind, string separator)
    {
        await using var own = kind == "zookeeper" ? null : await RealStore.StartAsync(kind);
        var other = own ?? await zooKeeper.Store;
        await using (var settings = MirrorStores.Open(other.Url, "imported"))
        {
            var values = new Dictionary<string, string>
            {
                [$"Pricing{separator}Discount"] = "0.25",
                ["Greeting"] = "${name}",
            };
            Assert.True(await settings.ReplaceAsync(new(0, "", values)));
        }

        await using var concord = await RedisPortServer.StartAsync();
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        string[] import = ["config", "import", other.Url, "orders/dev", "--store-key", "imported"];
        Assert.Equal(
            "Greeting = $${name}\nPricing:Discount = 0.25\n"
                + "2 settings for orders/dev/application; nothing was written\n",
            (await cli.RunAsync([.. import, "--dry-run"])).Out
        );
        Assert.Contains("no drafts", (await cli.RunAsync("config", "drafts")).Out, StringComparison.OrdinalIgnoreCase);

        Assert.Equal(0, (await cli.RunAsync(import)).ExitCode);
        Assert.Equal(0, (await cli.RunAsync("config", "publish", "orders/dev", "-m", "From the old store")).ExitCode);
        using var client = await concord.ConnectAsync();
        Assert.Equal(
            RawRedisClient.Encode("Greeting", "${name}", "Pricing:Discount", "0.25"),
            await client.AskAsync("HGETALL orders/dev")
        );
    }

    [Fact]
    public async Task An_import_that_stops_says_that_a_part_is_in_the_draft()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var root = await RawRedisClient.ConnectAsync(new Uri(redis.Url));
        var valid = string.Join(' ', Enumerable.Range(0, 1000).Select(static number => $"a{number} 1"));
        await root.AskAsync($"HSET orders {valid} {new string('z', 600)} 1");
        await using var concord = await RedisPortServer.StartAsync();
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };

        var run = await cli.RunAsync("config", "import", redis.Url, "orders/dev");

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains("after 1000 of 1001 settings", run.Error, StringComparison.Ordinal);
    }

    /// <summary>
    /// A user who only imports settings needs no permission to write there. Perhaps the store is being replaced because
    /// it loses keys.
    /// </summary>
    [Fact]
    public async Task A_reader_of_one_key_in_a_cache_is_enough()
    {
        await using var redis = await RealStore.StartAsync("redis", "--maxmemory-policy", "allkeys-lru");
        using var root = await RawRedisClient.ConnectAsync(new Uri(redis.Url));
        await root.AskAsync("HSET orders a 1 db.host h");
        await root.AskAsync("SET document {\"b\":2}");
        await root.AskAsync("ACL SETUSER ann on >pw ~orders ~document +hgetall +get");
        var url = redis.Url.Replace("://", "://ann:pw@", StringComparison.Ordinal);
        await using var concord = await RedisPortServer.StartAsync();
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        var run = await cli.RunAsync("config", "import", url, "orders/dev", "--dry-run");
        Assert.True(run.Out.StartsWith("a = 1\n", StringComparison.Ordinal), run.Out + run.Error);
        Assert.Contains("'db.host' becomes 'db:host'", run.Error, StringComparison.Ordinal);

        // Some users keep all settings in one text.
        run = await cli.RunAsync("config", "import", url, "orders/dev", "--store-key", "document", "--dry-run");
        Assert.Contains("A document in json", run.Out, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task A_configuration_that_keeps_its_references_gets_the_values_unchanged()
    {
        await using var redis = await RealStore.StartAsync("redis");
        using var root = await RawRedisClient.ConnectAsync(new Uri(redis.Url));
        await root.AskAsync("HSET orders layout ${date}");
        await using var concord = await RedisPortServer.StartAsync();
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        using var directory = new TemporaryDirectory();
        var file = directory.Write("log.json", """{"file": "${basedir}"}""");
        await cli.RunAsync("config", "put", "orders/dev", "--file", file, "--references", "keep");

        await cli.RunAsync("config", "import", redis.Url, "orders/dev");
        await cli.RunAsync("config", "publish", "orders/dev", "-m", "From the old store");

        using var client = await concord.ConnectAsync();
        Assert.Equal(
            RawRedisClient.Encode("file", "${basedir}", "layout", "${date}"),
            await client.AskAsync("HGETALL orders/dev")
        );
    }

    [Fact]
    public async Task Names_that_would_collide_are_reported()
    {
        await using var etcd = await RealStore.StartAsync("etcd");
        await using (var settings = MirrorStores.Open(etcd.Url, "orders"))
        {
            var values = new Dictionary<string, string> { ["a/b"] = "1", ["a:b"] = "2" };
            Assert.True(await settings.ReplaceAsync(new(0, "", values)));
        }

        await using var concord = await RedisPortServer.StartAsync();
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        var run = await cli.RunAsync("config", "import", etcd.Url, "orders/dev");
        Assert.Contains("would both be 'a:b'", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("A", "a", "would both be 'a'")]
    [InlineData("a.b", "a:b", "would both be 'a:b'")]
    [InlineData("a", "b", null)]
    public async Task An_import_in_several_edits_keeps_lists_whole_and_finds_collisions(
        string first,
        string second,
        string? error
    )
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using (var settings = MirrorStores.Open(redis.Url, "orders"))
        {
            var values = Enumerable.Range(0, 1100).ToDictionary(static i => $"Hosts:{i}", static _ => "h");
            (values[first], values[second]) = ("1", "2");
            Assert.True(await settings.ReplaceAsync(new(0, "", values)));
        }

        await using var concord = await RedisPortServer.StartAsync();
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };

        var run = await cli.RunAsync("config", "import", redis.Url, "orders/dev");

        Assert.True((run.ExitCode == 0) == (error is null), run.Error);
        Assert.Contains(error ?? "", run.Error, StringComparison.Ordinal);
    }

    /// <summary>The first member in the address is unreachable. The second one has everything.</summary>
    [Fact]
    public async Task Any_member_of_an_etcd_will_do()
    {
        await using var etcd = await RealStore.StartAsync("etcd");
        await using var settings = MirrorStores.Open(
            etcd.Url.Replace("://", "://127.0.0.1:1,", StringComparison.Ordinal),
            "orders"
        );
        Assert.Null(await settings.ReadAsync(default));
        var values = new Dictionary<string, string> { ["a"] = "1" };
        Assert.True(await settings.TryReplaceAsync(new(1, "c", values), default));
        Assert.Equal(values, await settings.ReadValuesAsync(default));
    }
}
