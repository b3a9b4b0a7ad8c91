using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Applications;

/// <summary>An application in an environment.</summary>
public sealed record ApplicationRow(
    string Application,
    string Environment,
    long Release,
    int Drafts,
    IReadOnlyList<ListInstancesResponse.Types.Entry> Instances
);

/// <param name="Total">Rows that match the filter.</param>
/// <param name="Silent">Servers that did not report which instances are connected to them.</param>
public sealed record ApplicationsModel(
    string Filter,
    int Page,
    int Total,
    bool HasAny,
    IReadOnlyList<ApplicationRow> Rows,
    IReadOnlyList<string> Silent
)
{
    public const int RowsPerPage = 100;

    /// <summary>The rows are the deleted environments instead of the present ones.</summary>
    public bool ShowsDeleted { get; init; }

    public int Deleted { get; init; }
}

/// <summary>All applications with their environments.</summary>
internal static class ApplicationsPage
{
    public static void Map(PageRoutes pages) => pages.Get("apps", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var listed = await visit.Configs.ListApplicationsAsync(
            new() { WithDeleted = true },
            cancellationToken: visit.Aborted
        );
        var instances = await Shared.ConnectedInstances.ReadAsync(visit);
        var connected = instances.Entries.ToLookup(static one => (one.View.Application, one.View.Environment));
        var applications = listed.Applications;
        var words = visit.FilterWords();
        var all = applications
            .SelectMany(static application =>
                application.Environments.Select(environment => (application.Name, Environment: environment))
            )
            .ToLookup(static one => ApplicationHead.IsDeleted(one.Environment));
        var showsDeleted = visit.Query("show") == "deleted";
        var found = all[showsDeleted]
            .Where(one => words.All(word => Shared.Filters.Has($"{one.Name}/{one.Environment.Name}", word)))
            .ToList();
        var page = Shared.Paging.Clamp(visit.Number("page"), found.Count, ApplicationsModel.RowsPerPage);
        await visit.ShowAsync<Applications>(
            new ApplicationsModel(
                visit.Query("q"),
                page,
                found.Count,
                all.Contains(showsDeleted),
                [
                    .. found
                        .Skip((page - 1) * ApplicationsModel.RowsPerPage)
                        .Take(ApplicationsModel.RowsPerPage)
                        .Select(one => new ApplicationRow(
                            one.Name,
                            one.Environment.Name,
                            one.Environment.Release,
                            one.Environment.Drafts,
                            [.. connected[(one.Name, one.Environment.Name)]]
                        )),
                ],
                instances.Silent
            )
            {
                ShowsDeleted = showsDeleted,
                Deleted = all[true].Count(),
            }
        );
    }
}
