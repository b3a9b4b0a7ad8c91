using Concord.Api.Etcd.Compaction;
using Concord.Server.CommandLine;
using Concord.Server.Hosting;
using Concord.Settings;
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
            var put = new Concord.Mvcc.PutOperation(
                EtcdServer.Bytes($"k{i % 5}").ToByteArray(),
                EtcdServer.Bytes($"{i}").ToByteArray()
            );
            last = (await server.Replica.ProposeAsync(new Concord.Mvcc.WriteCommand(put), patience.Token)).Revision;
        }

        Assert.Equal(5, server.Replica.View.KeyCount);
        Assert.InRange(server.Replica.View.CompactedRevision, 10, last);
    }

    [Fact]
    public async Task A_write_before_the_first_step_of_the_compactor_is_not_taken_for_old_history()
    {
        var options = new ServerOptions { ListenClientUrls = [new("http://127.0.0.1:0")], HistoryRetention = "0" };
        await using var server = await ConcordServer.StartAsync(options, NullLoggerFactory.Instance);
        using var patience = new CancellationTokenSource(EtcdServer.Patience);
        using var compactor = new AutoCompactor(
            server.Replica,
            options with
            {
                HistoryRetention = "1s",
            },
            NullLogger<AutoCompactor>.Instance
        );
        var put = new Concord.Mvcc.WriteCommand(new Concord.Mvcc.PutOperation("k"u8.ToArray(), default));

        await server.Replica.ProposeAsync(put, patience.Token);
        await compactor.StartAsync(patience.Token);

        await Wait.UntilAsync(() => server.Replica.View.CompactedRevision == 2, "the history is compacted");
        await compactor.StopAsync(patience.Token);
    }

    [Fact]
    public async Task History_that_was_never_compacted_gets_its_hour_after_a_restart()
    {
        var directory = Directory.CreateTempSubdirectory("concord-test-");
        var options = new ServerOptions
        {
            ListenClientUrls = [new("http://127.0.0.1:0")],
            DataDir = directory.FullName,
        };
        await using (var first = await ConcordServer.StartAsync(options, NullLoggerFactory.Instance))
        {
            var put = new Concord.Mvcc.WriteCommand(new Concord.Mvcc.PutOperation("k"u8.ToArray(), default));
            await first.Replica.ProposeAsync(put, TestContext.Current.CancellationToken);
        }

        using var log = new RecordedLog();
        using var logging = new LoggerFactory([log]);
        await using (await ConcordServer.StartAsync(options, logging))
        {
            await Wait.UntilAsync(
                () => log.Warnings.Any(static line => line.Contains("stays for 60 minutes", StringComparison.Ordinal)),
                "the server says that it keeps the history"
            );
        }

        directory.Delete(recursive: true);
    }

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
}
