using Concord.Operations;
using Concord.Store;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

public sealed class BackupWriterTests
{
    [Fact]
    public async Task A_backup_that_nobody_reads_is_given_up_only_when_the_quota_is_reached()
    {
        var (store, time) = (new FillingStore(), new FakeTimeProvider());
        using var limited = new CancellationTokenSource();
        using var patience = new CancellationTokenSource(EtcdServer.Patience);
        var write = new BackupWriter<string>(new Unread(), store, time, limited).WriteAsync("part");

        while (!write.IsCompleted)
        {
            patience.Token.ThrowIfCancellationRequested();
            time.Advance(TimeSpan.FromSeconds(10));
            await Task.Yield();
        }

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => write);
        Assert.True(store.Looks >= 3);
    }

    private sealed class Unread : IServerStreamWriter<string>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(string message) => throw new NotSupportedException();

        public Task WriteAsync(string message, CancellationToken cancellationToken) =>
            new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }

    /// <summary>It has reached its quota when it is asked for the third time.</summary>
    private sealed class FillingStore : IStoreMaintenance
    {
        public long? StateReplacedAt => null;

        public int Looks { get; private set; }

        public bool IsOverQuota => ++Looks >= 3;

        public bool HasFailed => false;

        public bool HasDiverged => false;

        public bool IsDiskFull => false;

        public IEnumerable<ulong> MembersWithoutSpace => [];

        public bool RefusesGrowth { get; set; }

        public Task<IStateExport> ExportAsync(CancellationToken cancellation) => throw new NotSupportedException();
    }
}
