using Concord.Mvcc;
using Concord.Store;

namespace Concord.Api;

/// <summary>
/// Records operations that must also work while the cluster cannot write, such as a backup. If the entry does not
/// commit soon, the server's log gets it.
/// </summary>
public sealed partial class RescueAudit(IStore store, ILogger<RescueAudit> logger)
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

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
