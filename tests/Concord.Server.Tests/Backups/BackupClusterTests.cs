using Concord.Backups;
using Concord.Client;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Server.Administration;
using Concord.Settings;
using Concord.Store;
using Concord.Tests.Administration;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Backups;

[SystemTest]
public sealed class BackupClusterTests
{
    /// <summary>The instance has a small generation from the empty cluster, and the backup has a larger one.</summary>
    [Fact]
    public async Task A_registration_in_a_backup_does_not_supersede_a_running_instance()
    {
        using var folder = new TemporaryDirectory();
        var (backup, restoreFrom) = (Path.Combine(folder.Path, "backup"), "");
        await using var cluster = await TestCluster.StartAsync(1, options =>
            options with
            {
                Backups = new() { RestoreFrom = restoreFrom },
            }
        );
        await RegisterAsync();
        var saved = await RegisterAsync();
        var run = await new CliStart { Endpoint = cluster.ClientUrl(0), Time = TimeProvider.System }.RunAsync([
            "snapshot",
            "save",
            backup,
        ]);
        Assert.Equal(0, run.ExitCode);
        await ReplaceAsync();
        var running = await RegisterAsync();
        Assert.True(running < saved);

        restoreFrom = backup;
        await ReplaceAsync();

        Assert.Equal("unknown_instance", await RefusalAsync(running));
        await RenewAsync(await RegisterAsync());
        Assert.Equal("superseded", await RefusalAsync(saved));

        ConcordClient Connect() => new(TestClients.Options(new Uri(cluster.ClientUrl(0))));

        async Task<long> RegisterAsync()
        {
            await using var client = Connect();
            return await client.Registry.RegisterEphemeralAsync(
                new() { Service = "stock", Id = "a" },
                TimeSpan.FromMinutes(5)
            );
        }

        async Task RenewAsync(long generation)
        {
            await using var client = Connect();
            await client.Registry.RenewAsync("stock", "a", generation);
        }

        async Task<string> RefusalAsync(long generation) =>
            (await Assert.ThrowsAsync<ConcordServerException>(() => RenewAsync(generation))).Code;

        async Task ReplaceAsync()
        {
            var directory = cluster.Server(0).DataDirectory;
            await cluster.StopAsync(0);
            Directory.Delete(directory, recursive: true);
            await cluster.StartAsync(0);
        }
    }

    [Fact]
    public async Task The_age_survives_restarts_and_a_restored_member_never_restores_again()
    {
        using var target = new TemporaryDirectory();
        var backups = new BackupOptions { Target = target.Path };
        await using var cluster = await TestCluster.StartAsync(3, options => options with { Backups = backups });
        int[] members = [0, 1, 2];
        await cluster.UntilAsync(() => members.All(member => Schedule(member).NewestBytes > 0));
        var (old, taken) = (Store(0).Status.ClusterId, BackupLedger.Of(Store(0).View)!);

        foreach (var member in members)
        {
            await cluster.StopAsync(member);
            await cluster.StartAsync(member);
            await cluster.UntilAsync(() => Schedule(member).NewestBytes > 0);
            Assert.True(DateTimeOffset.UtcNow - BackupLedger.Of(Store(member).View)!.Time <= Schedule(member).Age);
        }

        await Task.WhenAll(members.Select(LoseAsync));
        backups = backups with { RestoreFrom = Path.Combine(target.Path, taken.Names[0]), Keep = 1 };
        await Task.WhenAll(cluster.StartAsync(0), cluster.StartAsync(1));
        await cluster.UntilAsync(() => Schedule(0).NewestBytes > 0);
        var restoring = backups;
        backups = new();
        await Assert.ThrowsAsync<FoundingException>(() => cluster.StartAsync(2));
        backups = restoring;
        await cluster.StartAsync(2);
        await cluster.UntilAsync(() => cluster.Server(0).Replica.Members.All(member => member.ClientUrls.Count > 0));

        Assert.NotEqual(old, Store(2).Status.ClusterId);
        Assert.True(Store(2).View.Revision > KeySpaceView.DefaultRevisionBump);
        Assert.True(Store(2).HasDefaultRetention);

        await cluster.StopAsync(1);
        await cluster.StartAsync(1);
        await LoseAsync(2);
        var refused = await Assert.ThrowsAsync<FoundingException>(() => cluster.StartAsync(2));
        Assert.Contains("has run before", refused.Message, StringComparison.Ordinal);

        // After a second loss, only one member has got the new flag.
        var newest = BackupLedger.Of(Store(0).View)!.Names.Single();
        await Task.WhenAll(LoseAsync(0), LoseAsync(1));
        backups = restoring with { RestoreFrom = Path.Combine(target.Path, newest) };
        await cluster.StartAsync(0);
        backups = restoring;
        var stale = await Assert.ThrowsAsync<FoundingException>(() => cluster.StartAsync(1));
        Assert.Contains("newer data", stale.Message, StringComparison.Ordinal);

        IStore Store(int member) => cluster.Server(member).Replica;

        BackupSchedule Schedule(int member) => cluster.Server(member).Services.GetRequiredService<BackupSchedule>();

        async Task LoseAsync(int member)
        {
            var directory = cluster.Server(member).DataDirectory;
            await cluster.StopAsync(member);
            Directory.Delete(directory, recursive: true);
            Directory.CreateDirectory(Path.Combine(directory, "lost+found"));
        }
    }
}
