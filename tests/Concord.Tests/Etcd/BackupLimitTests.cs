using Concord.Server.Administration;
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
        var others = Enumerable.Range(0, BackupLimit.Most).Select(_ => limit.RunAsync(() => end.Task)).ToList();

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
