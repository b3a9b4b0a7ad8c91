using Concord.Client.Connection;
using Concord.Client.Kv;
using Concord.Client.Leases;

namespace Concord.Client.Coordination;

/// <summary>The errors for a lost place in a queue.</summary>
internal static class QueueErrors
{
    public static ConcordServerException Gone(KvBytes key) =>
        CallErrors.From(
            new Protocol.V1.ErrorDetail
            {
                Code = "lease_ended",
                Message = $"The key {key} is gone: its lease has ended, or somebody deleted it.",
            }
        );

    /// <summary>
    /// If a wait ends because the lease is lost, it fails with the reason of that loss. If the caller gives up, it is
    /// cancelled.
    /// </summary>
    public static async Task<T> TranslateAsync<T>(KeptLease lease, Func<Task<T>> wait, CancellationToken caller)
    {
        try
        {
            return await wait().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (lease.LostReason is not null && !caller.IsCancellationRequested)
        {
            throw lease.LostReason;
        }
    }
}
