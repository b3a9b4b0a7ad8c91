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
    /// <summary>The objects of a row, without their characters.</summary>
    private const int RowBytes = 600;

    private const int EndpointBytes = 150;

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
        var words = visit.FilterWords();
        var (service, rows) = (new ServiceSummary { Name = name }, new List<ServiceInstance>());
        await foreach (var part in InstanceParts.ReadAsync(visit, name, visit.Query("env")))
        {
            service = part.Services.FirstOrDefault() ?? service;
            var added = part.Instances.Where(one => Matches(one, words)).Select(Row).ToList();
            visit.Server.Count(visit.Http, added.Sum(BytesOf));
            rows.AddRange(added);
        }

        var found = rows.OrderBy(static one => Array.IndexOf(WorstFirst, one.State))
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

    private static bool Matches(ServiceInstance one, string[] words) =>
        words.All(word => Texts(one).Any(text => Filters.Has(text, word)));

    /// <summary>Only what the table shows.</summary>
    private static ServiceInstance Row(ServiceInstance one) =>
        new()
        {
            Service = one.Service,
            Id = one.Id,
            State = one.State,
            Reason = one.Reason,
            StateSinceUnixMs = SinceUnixMs(one),
            Environment = one.Environment,
            Zone = one.Zone,
            Version = one.Version,
            Endpoints = { one.Endpoints },
        };

    private static long BytesOf(ServiceInstance row) =>
        RowBytes + (EndpointBytes * row.Endpoints.Count) + (sizeof(char) * row.CalculateSize());

    private static IEnumerable<string> Texts(ServiceInstance one) =>
        [
            one.Id,
            one.Environment,
            one.Zone,
            one.Version,
            one.State.ToString(),
            one.Node,
            .. one.Tags,
            .. one.Endpoints.Select(Address),
        ];

    /// <summary>Since when the instance has the state that pages show.</summary>
    public static long SinceUnixMs(ServiceInstance one) =>
        one.MaintenanceSinceUnixMs > 0 ? one.MaintenanceSinceUnixMs : one.StateSinceUnixMs;

    public static string Address(ServiceEndpoint one) =>
        $"{one.Scheme}://{(one.Host.Contains(':', StringComparison.Ordinal) ? $"[{one.Host}]" : one.Host)}"
        + FormattableString.Invariant($":{one.Port}");
}
