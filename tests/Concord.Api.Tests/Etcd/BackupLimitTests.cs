using Concord.Admission;
using Concord.Api;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Tests.Auth;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Etcd;

public sealed class BackupLimitTests
{
    [Fact]
    public async Task A_backup_learns_whether_another_one_runs_because_only_further_ones_count()
    {
        var (limit, seen) = (new BackupLimit(), new List<bool>());

        await limit.RunAsync(async first =>
        {
            await NoteAsync(first);
            await limit.RunAsync(NoteAsync);
        });
        await limit.RunAsync(NoteAsync);

        Assert.Equal([false, true, false], seen);

        Task NoteAsync(bool isFurther)
        {
            seen.Add(isFurther);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_further_backup_counts_the_users_and_roles()
    {
        await using var server = await AuthServer.StartAsync();
        var cancellation = TestContext.Current.CancellationToken;
        var (replica, services) = (server.Server.Replica, server.Server.Services);
        await replica.ReadAsync(cancellation);
        await replica.ProposeAsync(new AuthCommand(new AddRole("wide")), cancellation);
        for (var i = 0; i < 4; i++)
        {
            var permission = new Permission(Access.Read, KeyRange.Single(new byte[1_000_000 + i]));
            await replica.ProposeAsync(new AuthCommand(new GrantPermission("wide", permission)), cancellation);
        }

        await services
            .GetRequiredService<BackupLimit>()
            .RunAsync(async _ =>
            {
                // The backup is larger than the window of its stream, so it waits for this client.
                var cluster = new Protocol.V1.Cluster.ClusterClient(server.Anonymous);
                using var further = cluster.SaveSnapshot(new(), cancellationToken: cancellation);
                Assert.True(await further.ResponseStream.MoveNext(cancellation));

                Assert.True(services.GetRequiredService<MemoryBudget>().Used > 4_000_000);
            });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_is_refused_until_one_of_too_many_has_ended(bool isForEtcd)
    {
        await using var server = await AuthServer.StartAsync();
        var cancellation = TestContext.Current.CancellationToken;
        await server.Server.Replica.ReadAsync(cancellation);
        var limit = server.Server.Services.GetRequiredService<BackupLimit>();
        var end = new TaskCompletionSource();
        var others = Enumerable.Range(0, BackupLimit.Most).Select(_ => limit.RunAsync(_ => end.Task)).ToList();

        var refusal = await Assert.ThrowsAsync<RpcException>(BeginAsync);

        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        end.SetResult();
        await Task.WhenAll(others);
        Assert.True(await BeginAsync());

        async Task<bool> BeginAsync()
        {
            if (isForEtcd)
            {
                var maintenance = new Protocol.Etcd.Maintenance.MaintenanceClient(server.Anonymous);
                using var foreign = maintenance.Snapshot(new(), cancellationToken: cancellation);
                return await foreign.ResponseStream.MoveNext(cancellation);
            }

            var cluster = new Protocol.V1.Cluster.ClusterClient(server.Anonymous);
            using var own = cluster.SaveSnapshot(new(), cancellationToken: cancellation);
            return await own.ResponseStream.MoveNext(cancellation);
        }
    }
}
