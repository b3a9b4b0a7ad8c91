using Concord.Api.Native.Configs;
using Concord.Api.Native.Registry;
using Concord.Api.Native.Rollouts;
using Concord.Configuration.Delivery;
using Concord.Configuration.Overview;
using Concord.Protocol.V1;
using Concord.Registry.Model;
using Concord.Registry.Views;
using Grpc.Core;

namespace Concord.Api.Native.Overview;

internal sealed class OverviewService(
    ConfigAccess configs,
    RegistryAccess registry,
    ConfigHub hub,
    FleetInstances fleet
) : Protocol.V1.Overview.OverviewBase
{
    private readonly ReleaseDigests _digests = new();

    public override Task<Activity> GetActivity(GetActivityRequest request, ServerCallContext context) =>
        For(context).ActivityAsync(request, context.CancellationToken);

    public override Task<ListChangesResponse> ListChanges(ListChangesRequest request, ServerCallContext context) =>
        For(context).ChangesAsync(request, context.CancellationToken);

    public override Task<ListFleetResponse> ListFleet(ListFleetRequest request, ServerCallContext context) =>
        For(context).FleetAsync(request, context.CancellationToken);

    public override Task<ListMatrixResponse> ListMatrix(ListMatrixRequest request, ServerCallContext context) =>
        For(context).MatrixAsync(request, context.CancellationToken);

    public override Task<FindUsesResponse> FindUses(FindUsesRequest request, ServerCallContext context) =>
        For(context).UsesAsync(request, context.CancellationToken);

    public override Task<GetUsageResponse> GetUsage(GetUsageRequest request, ServerCallContext context) =>
        For(context).UsageAsync(request, context.CancellationToken);

    public override Task<SearchFlagsResponse> SearchFlags(SearchFlagsRequest request, ServerCallContext context) =>
        For(context).FlagsAsync(request, context.CancellationToken);

    public override Task<ListSecretsResponse> ListSecrets(ListSecretsRequest request, ServerCallContext context) =>
        For(context).SecretsAsync(request, context.CancellationToken);

    public override Task<Handover> GetHandover(GetHandoverRequest request, ServerCallContext context) =>
        For(context).HandoverAsync(request.User, context.CancellationToken);

    public override Task<AcknowledgeAbortResponse> AcknowledgeAbort(
        AcknowledgeAbortRequest request,
        ServerCallContext context
    ) => For(context).AcknowledgeAsync(request, context.CancellationToken);

    public ConfigOverview For(ServerCallContext context)
    {
        var http = context.GetHttpContext();
        RegistryState? state = null;
        return new(configs.Store(http), hub, fleet, _digests, Registered);

        IEnumerable<FleetRegistration> Registered(string service)
        {
            state ??= registry.Store(http).State();
            return from one in service.Length == 0 ? state.InstancesFrom("") : state.Instances(service)
                where state.Rights.MaySee(one)
                select new FleetRegistration(Message(one), RolloutRegistry.HostsOf(one).Distinct());
        }
    }

    private static FleetInstance.Types.Registered Message(RegistryInstance one) =>
        new()
        {
            Service = one.Service,
            Id = one.Id,
            Environment = one.Environment,
            Health = one.State.ToString().ToLowerInvariant(),
        };
}
