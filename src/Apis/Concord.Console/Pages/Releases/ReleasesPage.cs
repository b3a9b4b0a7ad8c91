using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Releases;

/// <param name="Before">Only releases below this one are shown. 0 starts at the newest.</param>
public sealed record ReleasesModel(long Before, ListReleasesResponse Found);

/// <summary>All releases, newest first.</summary>
internal static class ReleasesPage
{
    private const int ReleasesPerPage = 50;

    public static void Map(PageRoutes pages) => pages.Get("releases", static async visit =>
        {
            var before = visit.Number("before");
            await visit.ShowAsync<Releases>(
                new ReleasesModel(
                    before,
                    await visit.Configs.ListReleasesAsync(
                        new() { Before = before, Limit = ReleasesPerPage },
                        cancellationToken: visit.Aborted
                    )
                )
            );
        });
}
