using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Services;

/// <param name="Reason">What the visitor had typed, after a refusal.</param>
public sealed record ZoneModel(ZoneSummary Zone, string Reason = "", PageProblem? Problem = null);

/// <summary>
/// The zones of the instances. A whole zone can be taken out of service, for work on a data centre or after its loss.
/// </summary>
internal static class ZonesPage
{
    private const string Place = "zones/{zone}";

    public static void Map(PageRoutes pages)
    {
        pages.Get("zones", static async visit => await visit.ShowAsync<Zones>(await ReadAsync(visit)));
        pages.Get(Place, static async visit => await visit.ShowAsync<Zone>(new ZoneModel(await ReadOneAsync(visit))));
        pages.Post(Place, ActAsync);
    }

    /// <summary>Identifies the state of a zone, with its reason, that a page has shown.</summary>
    public static string Mark(ZoneSummary zone) => zone.Maintenance ? $"out {Uri.EscapeDataString(zone.Reason)}" : "in";

    private static async Task<IReadOnlyList<ZoneSummary>> ReadAsync(Visit visit) =>
        (await Client(visit).ListServicesAsync(new(), cancellationToken: visit.Aborted)).Zones;

    private static async Task<ZoneSummary> ReadOneAsync(Visit visit)
    {
        var name = visit.Route("zone");
        return (await ReadAsync(visit)).FirstOrDefault(zone => zone.Name == name)
            ?? throw new RpcException(new(StatusCode.NotFound, $"No instance is in a zone '{name}' now."));
    }

    private static async Task ActAsync(Visit visit)
    {
        var (zone, reason) = (visit.Route("zone"), visit.Form("reason").Trim());
        try
        {
            // A person who puts a zone back or replaces the reason must have seen why it is out of service now.
            if (await ReadOneAsync(visit) is { Maintenance: true } present && visit.Form("seen") != Mark(present))
            {
                var moved = new PageProblem(
                    ProblemKind.Refused,
                    "Somebody has taken this zone out of service since you opened the page.",
                    "See the reason below."
                );
                await visit.ShowAsync<Zone>(new ZoneModel(present, reason, moved), moved.Status);
                return;
            }

            await Client(visit)
                .SetMaintenanceAsync(
                    new()
                    {
                        Zone = zone,
                        Enabled = visit.Form("do") == "out",
                        Reason = reason,
                        Author = Authors.Take(visit),
                    },
                    cancellationToken: visit.Aborted
                );
            await visit.GoTo("zones");
        }
        catch (RpcException e) when (e.StatusCode is not (StatusCode.Unauthenticated or StatusCode.NotFound))
        {
            var problem = visit.ProblemOfWrite(e);
            await visit.ShowAsync<Zone>(new ZoneModel(await ReadOneAsync(visit), reason, problem), problem.Status);
        }
    }

    private static Registry.RegistryClient Client(Visit visit) => new(visit.Api);
}
