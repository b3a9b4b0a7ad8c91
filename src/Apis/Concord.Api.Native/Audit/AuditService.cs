using Concord.Documents.Model;
using Concord.Http;
using Concord.Mvcc.Audit;
using Concord.Operations;
using Concord.Protocol.V1;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Native.Audit;

/// <summary>The Audit service of concord.v1. The REST routes call it too.</summary>
internal sealed class AuditService(IStore store) : Protocol.V1.Audit.AuditBase
{
    public override Task<ListAuditResponse> ListAudit(ListAuditRequest request, ServerCallContext context) =>
        ListAsync(request, context.Context());

    public override async Task<VerifyAuditResponse> VerifyAudit(VerifyAuditRequest request, ServerCallContext context)
    {
        var (entries, checkpoint, problem) = await VerifyAsync(context.Context());
        return new()
        {
            Entries = entries,
            Checkpoint = checkpoint,
            Problem = problem ?? "",
        };
    }

    public async Task<ListAuditResponse> ListAsync(ListAuditRequest request, RequestContext context)
    {
        RequireNotNegative(request.Limit, "limit");
        RequireNotNegative(request.After, "after");
        RequireNotNegative(request.Before, "before");
        return AuditQuery.List(await ReadAsync(context), request);
    }

    public async Task<AuditVerdict> VerifyAsync(RequestContext context) =>
        AuditVerifier.Verify((await ReadAsync(context)).Entries());

    private static void RequireNotNegative(long number, string field)
    {
        if (number < 0)
        {
            throw new ConfigException(
                new(ConfigErrorCode.InvalidRequest, $"'{field}' is negative.", field, "Give a positive number.")
            );
        }
    }

    private async Task<AuditLog> ReadAsync(RequestContext context)
    {
        await (
            context.IsForPage ? store.ReadForPageAsync(context.Cancellation) : store.ReadAsync(context.Cancellation)
        );

        // The store completes many calls on one thread, and a search would delay the others.
        await Task.Yield();
        await context.AdmitAsync();
        var view = store.View;
        return AuditQuery.MayRead(view.Auth, context.Caller)
            ? view.Audit
            : throw new ConfigException(
                new(
                    ConfigErrorCode.PermissionDenied,
                    "You may not read the audit log.",
                    "",
                    $"Ask an administrator for: concord role grant ROLE read {AuditQuery.RightKey}"
                )
            );
    }
}
