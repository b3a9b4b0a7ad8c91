using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Store;

/// <summary>Helps features to fill <see cref="Command.Audit"/>.</summary>
public static class Auditing
{
    /// <summary>Attributes an event to the user and the address of a request. Null is the server itself.</summary>
    public static AuditEvent By(this AuditEvent audit, RequestContext? request) =>
        request is null
            ? audit
            : audit with
            {
                User = request.Caller?.User ?? "",
                Address = request.Address,
                Author = request.Caller?.Subject ?? audit.Author,
            };

    /// <summary>Records an event that changes nothing. Completes when it is durable, also in a full store.</summary>
    /// <exception cref="StoreException">The entry may be missing.</exception>
    public static async Task RecordAsync(this IStore store, AuditEvent audit, CancellationToken cancellation)
    {
        var nothing = new WriteCommand(new TransactionOperation([], [], [])) { Caller = Caller.Server, Audit = audit };
        await store.ProposeAsync(nothing, cancellation).ConfigureAwait(false);

        // The caller may have long work, and this thread also completes the calls of others.
        await Task.Yield();
    }
}
