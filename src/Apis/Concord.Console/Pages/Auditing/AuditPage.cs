using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Feed;

namespace Concord.WebConsole.Pages.Auditing;

/// <param name="Verdict">Null unless the visitor has asked for a verification.</param>
public sealed record AuditModel(long Before, ListAuditResponse Found, VerifyAuditResponse? Verdict);

/// <summary>The audit log, newest entry first.</summary>
internal static class AuditPage
{
    public static void Map(PageRoutes pages) => pages.Get("audit", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var audit = new Audit.AuditClient(visit.Api);
        var (filter, before) = (visit.Query("q"), visit.Number("before"));
        var found = await audit.ListAuditAsync(
            new()
            {
                Search = filter.Trim(),
                Actor = visit.Query("by").Trim(),
                Action = visit.Query("action").Trim(),
                Target = visit.Query("target").Trim(),
                SinceUnixMs = FeedPage.SinceUnixMs(visit),
                Before = before,
            },
            cancellationToken: visit.Aborted
        );
        var verdict =
            visit.Number("verify") > 0 ? await audit.VerifyAuditAsync(new(), cancellationToken: visit.Aborted) : null;
        await visit.ShowAsync<AuditView>(new AuditModel(before, found, verdict));
    }
}
