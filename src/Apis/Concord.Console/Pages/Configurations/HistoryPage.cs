using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Configurations;

/// <param name="Before">Only releases below this one are shown. 0 starts at the newest.</param>
public sealed record HistoryModel(EnvironmentHead Head, long Before, ListReleasesResponse Found);

/// <summary>The releases of an environment, with those of its defaults and imports that changed its values.</summary>
internal static class HistoryPage
{
    private const int ReleasesPerPage = 50;

    public static void Map(PageRoutes pages) => pages.Get("apps/{app}/{env}/history", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var head = await EnvironmentHead.ReadAsync(visit);
        var before = visit.Number("before");
        var found =
            head.Configurations.Count == 0 && head.Release == 0
                ? new()
                : await visit.Configs.ListReleasesAsync(
                    new()
                    {
                        Application = head.Application,
                        Environment = head.Environment,
                        Before = before,
                        Limit = ReleasesPerPage,
                        Inherited = true,
                    },
                    cancellationToken: visit.Aborted
                );
        await visit.ShowAsync<History>(new HistoryModel(head, before, found));
    }
}
