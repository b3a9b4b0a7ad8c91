using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.FeatureFlags;

/// <summary>The flags of all applications, with their environments as columns.</summary>
internal static class AllFlagsPage
{
    public static void Map(PageRoutes pages) => pages.Get("flags", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var request = new SearchFlagsRequest
        {
            Text = string.Join(' ', visit.FilterWords()),
            After = visit.Query("after"),
        };
        await visit.ShowAsync<AllFlags>(
            await visit.Overview.SearchFlagsAsync(request, cancellationToken: visit.Aborted)
        );
    }
}
