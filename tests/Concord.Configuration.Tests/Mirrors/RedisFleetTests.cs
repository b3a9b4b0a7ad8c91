using Concord.Connectors;
using Concord.Mirrors;
using Concord.Tests.Cli;
using Concord.Tests.Redis;

namespace Concord.Tests.Mirrors;

/// <summary>Mirrors and imports with real Sentinels and a real cluster.</summary>
[SystemTest]
public sealed class RedisFleetTests
{
    [Fact]
    public async Task A_mirror_and_an_import_follow_the_sentinels()
    {
        await using var redis = new RedisFleet();
        await redis.StartSentinelsAsync();
        var url = $"redis+sentinel://mirror:pw@{redis.Hosts(2, 3, 4)}/main/0";
        await using var concord = await StartMirrorAsync(url);
        await RefusedAsync($"redis+sentinel://{redis.Hosts(2)}/other", "knows no master 'other'");
        await RefusedAsync($"redis+sentinel://{redis.Hosts(0)}/main", "It is not a Sentinel");
        await RefusedAsync($"redis://{redis.Hosts(2)}", "redis+sentinel://");
        await RefusedAsync($"redis://{redis.Hosts(0, 1)}", "not a node of a Redis Cluster");
        await RefusedAsync($"redis://reader:pw@{redis.Hosts(0, 1)}", "+cluster|nodes");
        await StaysWithinTargetsAsync(url);

        await redis.KillMasterAsync();
        await redis.KillAsync(2);
        await ReleaseAsync(concord, url, "a=2");
        await ImportsAsync(concord, $"redis+sentinel://reader:pw@{redis.Hosts(2, 3, 4)}/main", "a = 2");

        await redis.UntilAsync(3, "INFO sentinel", redis.Hosts(1));
        await redis.AskAsync(3, "ACL SETUSER reader on >pw +sentinel|get-master-addr-by-name");
        await redis.AskAsync(3, "ACL SETUSER default >other");
        await RefusedAsync($"redis+sentinel://{redis.Hosts(3)}/main", "?sentinel-password=");
        await ImportsAsync(concord, $"redis+sentinel://{redis.Hosts(3)}/main?sentinel-password=other", "a = 2");
        await ImportsAsync(concord, $"redis+sentinel://reader:pw@{redis.Hosts(3)}/main", "a = 2");
    }

    [Fact]
    public async Task A_mirror_and_an_import_follow_a_cluster()
    {
        await using var redis = new RedisFleet();
        await redis.StartClusterAsync();
        var url = $"redis://mirror:pw@{redis.Hosts(0, 3)}";
        await using var concord = await StartMirrorAsync(url);
        await RefusedAsync($"redis://{redis.Hosts(3)}/1", "only one database");
        await StaysWithinTargetsAsync($"redis://{redis.Hosts(3)}");

        await redis.KillMasterAsync();
        await ReleaseAsync(concord, url, "a=2");

        await using var formerLeader = MirrorStores.Open(url, "orders");
        var outdated = await formerLeader.ReadAsync(default);
        await redis.ReshardAsync("orders", 1, 2, async left =>
        {
            // A release waits while the hash and its marker are on different nodes.
            await (left > 0 ? concord.ReleaseAsync("orders/prod", "a=3") : MirrorTests.HoldsAsync(url, "a=3"));
            await ImportsAsync(concord, url, left > 0 ? "a = 2" : "a = 3");
        });
        Assert.False(await formerLeader.TryReplaceAsync(outdated!, default));
        await ReleaseAsync(concord, url, "a=4");
        await ImportsAsync(concord, $"redis://reader:pw@{redis.Hosts(3)}", "a = 4");
    }

    private static async Task<RedisPortServer> StartMirrorAsync(string url)
    {
        var concord = await RedisPortServer.StartAsync(static options =>
            options with
            {
                MirrorTargets = ["127.0.0.0/8"],
            }
        );
        await concord.ReleaseAsync("orders/prod", "a=1");
        await MirrorTests.AddAsync(concord, url);
        await MirrorTests.HoldsAsync(url, "a=1");
        return concord;
    }

    private static async Task ReleaseAsync(RedisPortServer concord, string url, string setting)
    {
        await concord.ReleaseAsync("orders/prod", setting);
        await MirrorTests.HoldsAsync(url, setting);
    }

    private static async Task ImportsAsync(RedisPortServer concord, string url, string line)
    {
        var cli = new CliStart { Endpoint = concord.Server.ClientUrls[0].ToString() };
        var run = await cli.RunAsync("config", "import", url, "orders/dev", "--dry-run");
        Assert.True(run.Out.StartsWith(line, StringComparison.Ordinal), run.Out + run.Error);
    }

    private static async Task RefusedAsync(string url, string cause)
    {
        await using var store = MirrorStores.Open(url, "orders");
        var error = await Assert.ThrowsAsync<MirrorException>(() => store.ReadAsync(default));
        Assert.Contains(cause, $"{error.Message} {error.Remedy}", StringComparison.Ordinal);
        Assert.False(error.IsTransient);
    }

    /// <summary>The address has an allowed name, and Redis announces an IP address.</summary>
    private static async Task StaysWithinTargetsAsync(string url)
    {
        url = url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        await using var store = MirrorTargets.Open(
            new() { MirrorTargets = ["localhost"] },
            new(url, "orders", "prod", "orders", ":", Replaces: false)
        );
        var error = await Assert.ThrowsAsync<MirrorException>(() => store.ReadAsync(default));
        Assert.Contains("--mirror-targets localhost,127.0.0.1", error.Remedy, StringComparison.Ordinal);
    }
}
