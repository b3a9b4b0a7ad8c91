using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Applications;

/// <summary>All applications, with their environments as columns.</summary>
internal static class ApplicationsPage
{
    public static void Map(PageRoutes pages) => pages.Get("apps", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var request = new ListMatrixRequest
        {
            Text = string.Join(' ', visit.FilterWords()),
            Deleted = visit.Query("show") == "deleted",
            After = visit.Query("after"),
        };
        await visit.ShowAsync<Applications>(
            await visit.Overview.ListMatrixAsync(request, cancellationToken: visit.Aborted)
        );
    }
}
