using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;

namespace Concord.WebConsole.Pages.Services;

/// <param name="Total">Services that match the filter.</param>
public sealed record ServicesModel(string Filter, int Page, int Total, bool HasAny, IReadOnlyList<ServiceSummary> Rows)
{
    public const int RowsPerPage = 100;
}

/// <summary>All services, the least healthy first.</summary>
internal static class ServicesPage
{
    public static void Map(PageRoutes pages) => pages.Get("services", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var all = (
            await new Registry.RegistryClient(visit.Api).ListServicesAsync(new(), cancellationToken: visit.Aborted)
        ).Services;
        var words = visit.FilterWords();
        var found = all.Where(one =>
                words.All(word =>
                    Filters.Has(one.Name, word) || one.Tags.Contains(word) || one.Environments.Contains(word)
                )
            )
            .OrderBy(static one => one.Total == 0 ? 2 : (double)one.Healthy / one.Total)
            .ThenBy(static one => one.Name, StringComparer.Ordinal)
            .ToList();
        var page = Paging.Clamp(visit.Number("page"), found.Count, ServicesModel.RowsPerPage);
        await visit.ShowAsync<Services>(
            new ServicesModel(
                visit.Query("q"),
                page,
                found.Count,
                all.Count > 0,
                [.. found.Skip((page - 1) * ServicesModel.RowsPerPage).Take(ServicesModel.RowsPerPage)]
            )
        );
    }
}
