using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Configurations;

/// <param name="Rows">The instances of this page. Those with a problem come first.</param>
public sealed record InstancesModel(
    EnvironmentHead Head,
    string Filter,
    int Page,
    IReadOnlyList<ListInstancesResponse.Types.Entry> Rows,
    int Total
)
{
    public const int RowsPerPage = 100;
}

/// <summary>The release of each instance, and why an instance has rejected one.</summary>
internal static class InstancesPage
{
    public static void Map(PageRoutes pages) => pages.Get("apps/{app}/{env}/instances", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var head = await EnvironmentHead.ReadAsync(visit);
        var filter = visit.Query("q");
        var words = visit.FilterWords();
        var found = head
            .Instances.Where(one => words.Length == 0 || HasAll(Text(one), words))
            .OrderBy(static one =>
                one.RejectedRelease > 0 ? 0
                : one.ReportedUnixMs > 0 && one.AppliedVersion != one.SentVersion ? 1
                : 2
            )
            .ToList();
        var page = Shared.Paging.Clamp(visit.Number("page"), found.Count, InstancesModel.RowsPerPage);
        await visit.ShowAsync<Instances>(
            new InstancesModel(
                head,
                filter,
                page,
                [.. found.Skip((page - 1) * InstancesModel.RowsPerPage).Take(InstancesModel.RowsPerPage)],
                found.Count
            )
        );
    }

    private static bool HasAll(string text, string[] words) =>
        Array.TrueForAll(words, word => Shared.Filters.Has(text, word));

    private static string Text(ListInstancesResponse.Types.Entry one) =>
        $"{one.Instance.Host} {one.View.Environment} {string.Join(' ', one.View.Labels)} "
        + $"{one.Instance.Client} {one.Reason} {one.Server}";
}
