using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Access;
using Concord.WebConsole.Shared;

namespace Concord.WebConsole.Pages.Applications;

/// <param name="Ending">The share that waits for a confirmation, and what its end would do.</param>
public sealed record SharingModel(
    ApplicationHead Head,
    IReadOnlyList<ListSharesResponse.Types.Entry> Shares,
    (string With, SetShareResponse Effect)? Ending
);

/// <summary>Lets owners share an application with its importers.</summary>
internal static class SharingPage
{
    public const string Place = "sharing";

    public static void Map(PageRoutes pages) =>
        AccessForms.Map(pages, Place, static visit => ShowAsync(visit, null), ChangeAsync);

    private static async Task ShowAsync(Visit visit, (string, SetShareResponse)? ending)
    {
        var head = await ApplicationHead.ReadAsync(visit, visit.Query("app"));
        var listed = await new Sharing.SharingClient(visit.Api).ListSharesAsync(
            new() { Application = head.Name },
            cancellationToken: visit.Aborted
        );
        await visit.ShowFormAsync<SharingView>(new SharingModel(head, listed.Shares, ending));
    }

    private static async Task ChangeAsync(Visit visit)
    {
        var (isShared, isPreview) = visit.Form("do") switch
        {
            "share" => (true, false),
            "preview" => (false, true),
            "unshare" => (false, false),
            _ => throw AccessForms.Invalid("The form names no action."),
        };
        var request = new SetShareRequest
        {
            Application = visit.Query("app"),
            With = visit.Form("with").Trim(),
            Shared = isShared,
            DryRun = isPreview,
            Author = Authors.Of(visit),
        };
        var effect = await new Sharing.SharingClient(visit.Api).SetShareAsync(
            request,
            cancellationToken: visit.Aborted
        );
        await (isPreview ? ShowAsync(visit, (request.With, effect)) : visit.GoTo(visit.Here));
    }
}
