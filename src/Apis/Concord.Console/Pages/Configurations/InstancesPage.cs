using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Configurations;

/// <param name="Head">Null for the whole fleet.</param>
/// <param name="Found">The instances of this page. Those with a problem come first.</param>
public sealed record InstancesModel(EnvironmentHead? Head, int Page, ListFleetResponse Found)
{
    public const int RowsPerPage = 100;
}

/// <summary>The release and the health of each instance, for one environment or for all.</summary>
internal static class InstancesPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/instances", static async visit =>
            await ShowAsync(visit, await EnvironmentHead.ReadAsync(visit))
        );
        pages.Get("instances", static visit => ShowAsync(visit, null));
        pages.Post("apps/{app}/{env}/instances", RetryAsync);
    }

    private static async Task RetryAsync(Visit visit)
    {
        var request = new RetryRequest { Application = visit.Route("app"), Environment = visit.Route("env") };
        var retry = await visit.Configs.RetryAsync(request, cancellationToken: visit.Aborted);
        var place = Shared.Link.Environment(request.Application, request.Environment);
        await visit.GoTo(FormattableString.Invariant($"{place}/instances?asked={retry.Asked}"));
    }

    private static async Task ShowAsync(Visit visit, EnvironmentHead? head)
    {
        var request = EnvironmentHead.FleetOf(head?.Application ?? "", head?.Environment ?? "");
        request.Text = string.Join(' ', visit.FilterWords());
        request.BehindOnly = visit.Query("show") == "behind";
        (request.WithRegistry, request.WorstFirst, request.Limit) = (true, true, InstancesModel.RowsPerPage);
        var (page, found) = await ReadAsync(int.MaxValue);
        if (found is { Instances.Count: 0, Found: > 0 })
        {
            (page, found) = await ReadAsync(found.Found);
        }

        await visit.ShowAsync<Instances>(new InstancesModel(head, page, found));

        async Task<(int, ListFleetResponse)> ReadAsync(int total)
        {
            var number = Shared.Paging.Clamp(visit.Number("page"), total, request.Limit);
            request.Skip = (number - 1) * request.Limit;
            return (number, await visit.Overview.ListFleetAsync(request, cancellationToken: visit.Aborted));
        }
    }
}
