using System.Text.Json.Nodes;
using Concord.Api.Etcd.Compaction;
using Concord.Mvcc;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Settings;
using Concord.Tests.Administration;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Etcd.Compaction;

/// <summary>What happens to the history with the default settings.</summary>
public sealed class HistoryTests
{
    [Theory]
    [InlineData(null, null, "5m", 0)]
    [InlineData("0", null, "0", 0)]
    [InlineData("8h", "30m", "0", 8)]
    [InlineData(null, "30m", "30m", 0)]
    public void It_is_kept_for_a_time_unless_etcds_flag_is_given(
        string? etcds,
        string? own,
        string retention,
        int hours
    )
    {
        var flags = new Dictionary<string, string>();
        if (etcds is not null)
        {
            flags.Add("auto-compaction-retention", etcds);
        }

        if (own is not null)
        {
            flags.Add("history-retention", own);
        }

        var (options, problems) = ServerOptionsReader.Read(flags, _ => null);
        Assert.Empty(problems);
        Assert.Equal(retention, options.HistoryRetention);
        Assert.Equal(own is not null, options.IsHistoryRetentionGiven);
        Assert.Null(
            AutoCompaction.Parse(options.AutoCompactionMode, options.AutoCompactionRetention, out var compaction)
        );
        Assert.Equal(TimeSpan.FromHours(hours), compaction.Period);
    }

    [Fact]
    public async Task A_server_with_default_compaction_drops_old_history_and_keeps_every_key()
    {
        await using var server = await ConcordServer.StartAsync(
            new()
            {
                ListenClientUrls = [new("http://127.0.0.1:0")],
                HistoryRetention = "1s",
                LogLevel = Microsoft.Extensions.Logging.LogLevel.Error,
            }
        );
        using var patience = new CancellationTokenSource(EtcdServer.Patience);
        var last = 0L;
        for (var i = 0; server.Replica.View.CompactedRevision < 10; i++)
        {
            var put = new PutOperation(
                EtcdServer.Bytes($"k{i % 5}").ToByteArray(),
                EtcdServer.Bytes($"{i}").ToByteArray()
            );
            last = (await server.Replica.ProposeAsync(new WriteCommand(put), patience.Token)).Revision;
        }

        Assert.Equal(5, server.Replica.View.KeyCount);
        Assert.InRange(server.Replica.View.CompactedRevision, 10, last);
    }

    [Fact]
    public async Task Compacted_data_of_an_earlier_version_keeps_its_history_until_a_retention_is_chosen()
    {
        var directory = Directory.CreateTempSubdirectory("concord-test-");
        var options = new ServerOptions
        {
            ListenClientUrls = [new("http://127.0.0.1:0")],
            DataDir = directory.FullName,
        };
        await using (var first = await ConcordServer.StartAsync(options, NullLoggerFactory.Instance))
        {
            var put = new WriteCommand(new PutOperation("k"u8.ToArray(), default));
            await first.Replica.ProposeAsync(put, TestContext.Current.CancellationToken);
            await first.Replica.ProposeAsync(new CompactCommand(2), TestContext.Current.CancellationToken);
            await first.Replica.ProposeAsync(put, TestContext.Current.CancellationToken);
        }

        WriteAsEarlierVersion(directory.FullName);
        options = options with { HistoryRetention = "1s" };
        using var log = new RecordedLog();
        using var logging = new LoggerFactory([log]);
        await using (var upgraded = await ConcordServer.StartAsync(options, logging))
        {
            // A new cluster with the same default shows when a compaction would be overdue.
            await A_server_with_default_compaction_drops_old_history_and_keeps_every_key();
            Assert.Equal(2, upgraded.Replica.View.CompactedRevision);
            Assert.Contains(log.Warnings, static line => line.Contains("Choose a retention", StringComparison.Ordinal));
        }

        await using (
            var chosen = await ConcordServer.StartAsync(options with { IsHistoryRetentionGiven = true }, logging)
        )
        {
            await Wait.UntilAsync(() => chosen.Replica.View.CompactedRevision == 3, "the history is compacted");
        }

        directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_joins_keeps_as_much_history_as_its_cluster(bool isOld)
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var directory = cluster.Server(0).DataDirectory;
        await cluster.StopAsync(0);
        if (isOld)
        {
            WriteAsEarlierVersion(directory);
        }

        await cluster.StartAsync(0);
        await cluster.LeaderAsync();
        var added = cluster.Add();
        await cluster
            .Cluster(0)
            .MemberAddAsync(
                new() { PeerURLs = { cluster.PeerUrl(added) }, IsLearner = true },
                cancellationToken: TestContext.Current.CancellationToken
            );
        await cluster.StartAsync(added, "existing");

        Assert.Equal(!isOld, cluster.Server(added).Replica.HasDefaultRetention);
    }

    [Fact]
    public void The_help_does_not_claim_that_all_history_is_kept_by_default() =>
        Assert.Empty(ServerFlags.All.Single(static flag => flag.Name == "auto-compaction-retention").Show(new()));

    [Fact]
    public async Task Old_history_is_forgotten_while_access_is_checked_too()
    {
        await using var server = await AuthServer.EnabledAsync(options => options with { HistoryRetention = "1s" });
        var kv = server.Kv(await server.AsAsync("root"));
        using var patience = new CancellationTokenSource(EtcdServer.Patience);

        while (server.Server.Replica.View.CompactedRevision < 2)
        {
            await kv.PutAsync(new() { Key = EtcdServer.Bytes("k") }, cancellationToken: patience.Token);
        }
    }

    [Fact]
    public void A_full_store_stays_due_although_its_revision_does_not_grow()
    {
        var pressure = new HistoryPressure(quotaBytes: 1000);

        Assert.Equal(7L, pressure.Look(7, sizeBytes: 1000));
        Assert.Equal(7L, pressure.Look(7, sizeBytes: 1000));
    }

    [Fact]
    public void A_store_with_much_room_is_checked_less_often_and_keeps_the_same_ten_seconds()
    {
        var pressure = new HistoryPressure(quotaBytes: 1000);
        for (var second = 1; second <= 30; second++)
        {
            Assert.Null(pressure.Look(second, sizeBytes: 499));
            Assert.Equal(TimeSpan.FromSeconds(1), pressure.Interval);
        }

        Assert.Equal(21L, pressure.Look(31, sizeBytes: 800));
        Assert.Equal(TimeSpan.FromMilliseconds(250), pressure.Interval);
    }

    [Fact]
    public void Near_the_quota_history_is_given_up_but_for_the_last_seconds()
    {
        var pressure = new HistoryPressure(quotaBytes: 1000);
        var compacted = new List<(int Look, long Revision)>();
        for (var look = 0; look < 100; look++)
        {
            // There are 10 revisions in each interval. The size passes three quarters of the quota at the 60th, and
            // nine tenths at the 70th.
            if (
                pressure.Look(
                    look * 10,
                    sizeBytes: look switch
                    {
                        < 60 => 700,
                        < 70 => 800,
                        70 => 950,
                        _ => 100,
                    }
                ) is
                { } revision
            )
            {
                compacted.Add((look, revision));
            }
        }

        Assert.Equal(
            [.. Enumerable.Range(60, 10).Select(static look => (look, (look - 40) * 10L)), (70, 700L)],
            compacted
        );
    }

    private static void WriteAsEarlierVersion(string directory)
    {
        var path = Path.Combine(directory, "member.json");
        var member = JsonNode.Parse(File.ReadAllText(path))!.AsObject();
        member.Remove("defaultRetention");
        File.WriteAllText(path, member.ToJsonString());
    }
}
