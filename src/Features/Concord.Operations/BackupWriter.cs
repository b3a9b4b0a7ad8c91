using Concord.Store;
using Grpc.Core;

namespace Concord.Operations;

/// <summary>
/// Writes the parts of a backup, and gives it up if its client does not read while the quota is reached. The store
/// drops no old versions during a backup. So a client that hangs would have all writes refused.
/// </summary>
/// <param name="limited">Is cancelled to give the backup up.</param>
public sealed class BackupWriter<T>(
    IServerStreamWriter<T> output,
    IStoreMaintenance store,
    TimeProvider time,
    CancellationTokenSource limited
)
{
    public async Task WriteAsync(T part)
    {
        var write = output.WriteAsync(part, limited.Token);
        while (!write.IsCompleted)
        {
            await write
                .WaitAsync(TimeSpan.FromSeconds(10), time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!write.IsCompleted && store.IsOverQuota)
            {
                await limited.CancelAsync().ConfigureAwait(false);
            }
        }

        await write.ConfigureAwait(false);
    }
}
