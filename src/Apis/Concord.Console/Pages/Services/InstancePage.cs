using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Services;

/// <param name="ZoneIsOut">The whole zone is out of service, so the instance alone cannot be put back.</param>
/// <param name="Reason">What the visitor had typed, after a refusal.</param>
/// <param name="Warning">Why the visitor is asked again before a drain or a maintenance.</param>
public sealed record InstanceModel(
    ServiceInstance Instance,
    bool ZoneIsOut,
    string Reason = "",
    PageProblem? Problem = null,
    (string Action, string Text)? Warning = null
);

/// <summary>One instance: its state, the reason for it, and how to take it out of service.</summary>
internal static class InstancePage
{
    private const string Place = "services/{service}/instance";

    public static void Map(PageRoutes pages)
    {
        pages.Get(Place, static async visit =>
            await visit.ShowAsync<Instance>(await ReadAsync(visit, visit.Query("id")))
        );
        pages.Post(Place, ActAsync);
    }

    /// <summary>Identifies the state of an instance, with its reason, that a page has shown.</summary>
    public static string Mark(ServiceInstance one) =>
        FormattableString.Invariant($"{one.State} {one.StateSinceUnixMs} {Uri.EscapeDataString(one.Reason)}");

    private static async Task<InstanceModel> ReadAsync(Visit visit, string id)
    {
        var service = visit.Route("service");
        var instance = await FindAsync(visit, service, id);
        var zones =
            instance.State == InstanceState.Maintenance
                ? (
                    await Client(visit).ListServicesAsync(new() { Prefix = service }, cancellationToken: visit.Aborted)
                ).Zones
                : [];
        return new(instance, zones.Any(zone => zone.Maintenance && zone.Name == instance.Zone));
    }

    private static async Task<ServiceInstance> FindAsync(Visit visit, string service, string id)
    {
        await foreach (var part in InstanceParts.ReadAsync(visit, service))
        {
            if (part.Instances.FirstOrDefault(one => one.Id == id) is { } instance)
            {
                return instance;
            }
        }

        throw new RpcException(new(StatusCode.NotFound, $"The service '{service}' has no instance '{id}' now."));
    }

    private static async Task ActAsync(Visit visit)
    {
        var (service, id, reason) = (visit.Route("service"), visit.Form("id"), visit.Form("reason").Trim());
        var (client, author) = (Client(visit), Authors.Take(visit));
        try
        {
            // A person who puts an instance back or replaces the reason must have seen why it is out of service now.
            var present = await ReadAsync(visit, id);
            if (
                (visit.Form("do") is "back" or "undrain" || present.Instance.State == InstanceState.Maintenance)
                && visit.Form("seen") != Mark(present.Instance)
            )
            {
                var moved = new PageProblem(
                    ProblemKind.Refused,
                    "Somebody has changed the state of this instance since you opened the page.",
                    "Read the reason above and try again."
                );
                await visit.ShowAsync<Instance>(present with { Reason = reason, Problem = moved }, moved.Status);
                return;
            }

            switch (visit.Form("do"))
            {
                case "out" or "drain" when await DrainAsync(dryRun: true) is { Warning: { Length: > 0 } warning }:
                    await visit.ShowAsync<Instance>(
                        present with
                        {
                            Reason = reason,
                            Warning = (visit.Form("do"), warning),
                        }
                    );
                    return;
                case "out" or "out-anyway" or "back":
                    await MaintainAsync();
                    break;
                case "drain" or "drain-anyway" or "undrain":
                    await DrainAsync(dryRun: false);
                    break;
                case "remove" when visit.Form("confirm").Trim() != id:
                    var unsure = new PageProblem(
                        ProblemKind.Refused,
                        "The instance was not removed.",
                        $"Type '{id}' into the field above the button."
                    );
                    await visit.ShowAsync<Instance>(present with { Problem = unsure }, unsure.Status);
                    return;
                case "remove":
                    await client.DeregisterAsync(
                        new() { Service = service, Id = id },
                        cancellationToken: visit.Aborted
                    );
                    await visit.GoTo(Link.Service(service));
                    return;
            }

            await visit.GoTo(Link.Instance(service, id));
        }
        catch (RpcException e) when (e.StatusCode is not (StatusCode.Unauthenticated or StatusCode.NotFound))
        {
            var problem = visit.ProblemOfWrite(e);
            await visit.ShowAsync<Instance>(
                await ReadAsync(visit, id) with
                {
                    Reason = reason,
                    Problem = problem,
                },
                problem.Status
            );
        }

        AsyncUnaryCall<SetMaintenanceResponse> MaintainAsync() =>
            client.SetMaintenanceAsync(
                new()
                {
                    Instance = new() { Service = service, Id = id },
                    Enabled = visit.Form("do") != "back",
                    Reason = reason,
                    Author = author,
                },
                cancellationToken: visit.Aborted
            );

        AsyncUnaryCall<SetDrainResponse> DrainAsync(bool dryRun) =>
            client.SetDrainAsync(
                new()
                {
                    Service = service,
                    Id = id,
                    Enabled = visit.Form("do") != "undrain",
                    Reason = reason,
                    Author = author,
                    DryRun = dryRun,
                },
                cancellationToken: visit.Aborted
            );
    }

    private static Registry.RegistryClient Client(Visit visit) => new(visit.Api);
}
