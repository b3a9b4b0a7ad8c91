using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;

namespace Concord.WebConsole.Pages.Services;

/// <param name="Total">Instances that match the filter.</param>
public sealed record ServiceModel(
    ServiceSummary Service,
    string Filter,
    int Page,
    int Total,
    IReadOnlyList<ServiceInstance> Rows
)
{
    public const int RowsPerPage = 100;
}

/// <summary>One service with its instances, the least healthy first.</summary>
internal static class ServicePage
{
    private static readonly InstanceState[] WorstFirst =
    [
        InstanceState.Critical,
        InstanceState.Warning,
        InstanceState.Maintenance,
        InstanceState.Draining,
        InstanceState.Starting,
        InstanceState.Passing,
    ];

    public static void Map(PageRoutes pages) => pages.Get("services/{service}", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var name = visit.Route("service");
        var answer = await new Registry.RegistryClient(visit.Api).ListServiceInstancesAsync(
            new() { Filter = new() { Service = name } },
            cancellationToken: visit.Aborted
        );
        var service = answer.Services.FirstOrDefault() ?? new ServiceSummary { Name = name };
        var words = visit.FilterWords();
        var found = answer
            .Instances.Where(one =>
                words.All(word => Texts(one).Any(text => text.Contains(word, StringComparison.OrdinalIgnoreCase)))
            )
            .OrderBy(static one => Array.IndexOf(WorstFirst, one.State))
            .ThenBy(static one => one.Id, StringComparer.Ordinal)
            .ToList();
        var page = Paging.Clamp(visit.Number("page"), found.Count, ServiceModel.RowsPerPage);
        await visit.ShowAsync<Service>(
            new ServiceModel(
                service,
                visit.Query("q"),
                page,
                found.Count,
                [.. found.Skip((page - 1) * ServiceModel.RowsPerPage).Take(ServiceModel.RowsPerPage)]
            )
        );
    }

    private static IEnumerable<string> Texts(ServiceInstance one) =>
        [one.Id, one.Zone, one.Version, one.State.ToString(), one.Node, .. one.Tags, .. one.Endpoints.Select(Address)];

    public static string Address(ServiceEndpoint one) =>
        $"{one.Scheme}://{(one.Host.Contains(':', StringComparison.Ordinal) ? $"[{one.Host}]" : one.Host)}"
        + FormattableString.Invariant($":{one.Port}");
}
