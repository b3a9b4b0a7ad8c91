using Concord.Mvcc;
using Concord.Store;

namespace Concord.Operations;

/// <summary>
/// Records operations that must also work while this member cannot write. The server's log then gets the entry.
/// </summary>
public sealed partial class RescueAudit(IStore store, IStoreMaintenance maintenance, ILogger<RescueAudit> logger)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    /// <summary>For a change of the cluster. It waits for its entry, unless this member's disk is full.</summary>
    public async Task RecordChangeAsync(AuditEvent audit, CancellationToken cancellation)
    {
        try
        {
            await store.RecordAsync(audit, cancellation).ConfigureAwait(false);
        }
        catch (StoreException) when (maintenance.IsDiskFull)
        {
            NotRecorded(logger, audit.Action, audit.User, audit.Address);
        }
    }

    /// <summary>For an operation that needs no quorum, such as a backup. It waits only briefly.</summary>
    public async Task RecordAsync(AuditEvent audit, RequestContext request)
    {
        // A backup must not be what ends the chance to downgrade.
        if (store.View.Audit.Count == 0)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(WaitMax, store.Time);
        try
        {
            await store.RecordAsync(audit.By(request), timeout.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            NotRecorded(logger, audit.Action, request.Caller?.User, request.Address);
        }
    }

    [LoggerMessage(9502, LogLevel.Warning, "The audit log may lack {Action} by {User} from {Address}")]
    private static partial void NotRecorded(ILogger logger, string action, string? user, string address);
}
