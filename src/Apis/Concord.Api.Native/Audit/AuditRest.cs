using Concord.Http;
using Concord.Mvcc.Audit;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Audit;

internal static class AuditRest
{
    public static void Map(RouteGroupBuilder api)
    {
        var v1 = api.MapGroup("").WithTags("Audit").WithMetadata(AuditSlice.Reading(NativeApi.Rest));
        v1.MapGet("/audit", ListAsync)
            .WithName("ListAudit")
            .WithSummary("Entries of the audit log, newest first; with 'afterEntry', oldest first")
            .WithDescription("A page has 50 entries by default, and at most 1,000.");
        v1.MapGet("/audit/verification", VerifyAsync)
            .WithName("VerifyAudit")
            .WithSummary("Lets this member check the hash chain of its audit log");
    }

    private static async Task<Ok<AuditPageBody>> ListAsync(
        HttpContext http,
        [FromServices] AuditService audit,
        string? actor,
        string? action,
        string? target,
        string? search,
        DateTimeOffset? sinceTime,
        DateTimeOffset? untilTime,
        long? afterEntry,
        long? beforeEntry,
        int? limit
    )
    {
        var page = await audit.ListAsync(
            new()
            {
                Actor = actor ?? "",
                Action = action ?? "",
                Target = target ?? "",
                Search = search ?? "",
                SinceUnixMs = sinceTime?.ToUnixTimeMilliseconds() ?? 0,
                UntilUnixMs = untilTime?.ToUnixTimeMilliseconds() ?? 0,
                After = afterEntry ?? 0,
                Before = beforeEntry ?? 0,
                Limit = limit ?? 0,
                OldestFirst = afterEntry is not null,
            },
            http.Context()
        );
        return TypedResults.Ok(
            new AuditPageBody([.. page.Entries.Select(AuditEntryBody.Of)], page.More, page.OutdatedMembers)
        );
    }

    private static async Task<Ok<AuditVerdict>> VerifyAsync(HttpContext http, [FromServices] AuditService audit) =>
        TypedResults.Ok(await audit.VerifyAsync(http.Context()));
}
