using Concord.Mvcc.Audit;
using Concord.Settings;
using Concord.Store;
using Concord.Tests.Administration;
using Concord.Tests.Auth;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Grpc.Core;

namespace Concord.Tests.Auditing;

public sealed class AuditClusterTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Concurrent_changes_at_all_members_form_one_chain()
    {
        await using var cluster = await StartAsync(static _ => false);

        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => AddRoleAsync(cluster, i % 3, $"r{i}")));

        var verdicts = new HashSet<AuditVerdict>();
        for (var member = 0; member < 3; member++)
        {
            verdicts.Add(AuditVerifier.Verify((await cluster.Server(member).Replica.ReadAsync(Stop)).Audit.Entries()));
        }

        Assert.True(Assert.Single(verdicts) is { Entries: 60, Problem: null });
    }

    [Fact]
    public async Task New_features_wait_for_the_last_member_and_then_stay_on()
    {
        var isOld = true;
        await using var cluster = await StartAsync(name => isOld && name == "n2");
        await AddRoleAsync(cluster, 0, "at-new");
        await AddRoleAsync(cluster, 2, "at-old");
        Assert.Contains("wait for n2 (", await StatusAsync(cluster, 2), StringComparison.Ordinal);

        // After its restart, this member has never seen the stopped one.
        await cluster.StopAsync(2);
        await RestartAsync(cluster, 0);
        await AddRoleAsync(cluster, 0, "old-is-down");
        var refusal = Assert.Throws<StoreException>(() => cluster.Server(0).Replica.Require(Feature.NacosTokens));
        Assert.EndsWith(": n2.", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(FeatureLevels.Baseline, cluster.Server(0).Replica.View.Audit.Level);
        var status = await StatusAsync(cluster);
        Assert.Contains("n2 unknown (unreachable)", status, StringComparison.Ordinal);
        Assert.Matches("Upgrade: not final.* wait for n2 ", status);

        isOld = false;
        await RestartAsync(cluster, 2);
        await Wait.UntilAsync(() => cluster.Server(0).Replica.Has(Feature.NacosTokens), "the upgrade is seen");
        Assert.Contains("Upgrade: not final until", await StatusAsync(cluster), StringComparison.Ordinal);
        await AddRoleAsync(cluster, 0, "upgraded");
        status = await StatusAsync(cluster);
        Assert.Contains("Upgrade: final.", status, StringComparison.Ordinal);
        Assert.Contains($"n1 {ServerVersion.Product}", status, StringComparison.Ordinal);
        await cluster.StopAsync(2);
        await RestartAsync(cluster, 0);
        await AddRoleAsync(cluster, 0, "new-is-down");

        Assert.True(cluster.Server(0).Replica.Has(Feature.NacosTokens));
        Assert.Equal(
            ["at-new", "at-old", "old-is-down", "upgraded", "new-is-down"],
            AuditTests.Changes(cluster.Server(0)).Select(static one => one.Target)
        );
    }

    [Fact]
    public async Task Changes_of_members_and_their_refusals_are_recorded()
    {
        await using var cluster = await StartAsync(static _ => false);
        var (members, url) = (cluster.Cluster(0), cluster.PeerUrl(cluster.Add()));

        var id = (await members.MemberAddAsync(new() { PeerURLs = { url }, IsLearner = true }, cancellationToken: Stop))
            .Member
            .ID;
        await Assert.ThrowsAsync<RpcException>(async () =>
            await members.MemberPromoteAsync(new() { ID = id }, cancellationToken: Stop)
        );
        await cluster.Administration(0).ReconfigureAsync(new() { Remove = { id } }, cancellationToken: Stop);

        Assert.Equal(
            [$"member.add {url}", $"member.promote {id:x}", $"member.refuse {id:x}", $"member.remove {id:x}"],
            AuditTests.Changes(cluster.Server(0)).Select(static one => $"{one.Action} {one.Target}")
        );
    }

    [Fact]
    public async Task A_backup_in_the_format_of_etcd_keeps_the_chain()
    {
        await using var server = await AuthServer.EnabledAsync();
        using var folder = new TemporaryDirectory();
        var (file, data) = (Path.Combine(folder.Path, "etcd.db"), Path.Combine(folder.Path, "data"));
        using var backup = new Protocol.Etcd.Maintenance.MaintenanceClient(await server.AsAsync("root")).Snapshot(
            new(),
            cancellationToken: Stop
        );
        await foreach (var piece in backup.ResponseStream.ReadAllAsync(Stop))
        {
            await File.AppendAllBytesAsync(file, piece.Blob.Memory, Stop);
        }

        var run = await new CliStart { Endpoint = server.Url }.RunAsync(
            "snapshot",
            "restore",
            file,
            "--data-dir",
            data,
            "--initial-cluster-token",
            "new"
        );
        Assert.True(run.ExitCode == 0, run.Error);
        await using var restored = await AuthServer.StartAsync(o => o with { DataDir = data });

        Assert.Equal(
            ["auth.enable", "backup.save", "backup.restore"],
            AuditTests.Changes(restored.Server)[^3..].Select(static one => one.Action)
        );
        Assert.Null(AuditVerifier.Verify(restored.Server.Replica.View.Audit.Entries()).Problem);
    }

    private static async Task<string> StatusAsync(TestCluster cluster, int member = 0) =>
        (await new CliStart { Endpoint = cluster.ClientUrl(member) }.RunAsync("status")).Out;

    private static Task<TestCluster> StartAsync(Func<string, bool> isOld) =>
        TestCluster.StartAsync(3, o => o with { DefersNewFeatures = isOld(o.Name) });

    private static async Task RestartAsync(TestCluster cluster, int member)
    {
        await cluster.StopAsync(member);
        await cluster.StartAsync(member);
        await cluster.LeaderAsync();
    }

    private static async Task AddRoleAsync(TestCluster cluster, int member, string name) =>
        await new Protocol.Etcd.Auth.AuthClient(cluster[member]).RoleAddAsync(
            new() { Name = name },
            cancellationToken: Stop
        );
}
