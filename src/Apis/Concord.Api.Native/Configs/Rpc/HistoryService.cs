using Concord.Configuration.Delivery;
using Concord.Configuration.Retention;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Api.Native.Configs.Rpc;

internal sealed class HistoryService(ConfigAccess access, FleetInstances fleet) : History.HistoryBase
{
    public override Task<PruneResponse> Prune(PruneRequest request, ServerCallContext context) =>
        new HistoryPruner(access.Store(context.GetHttpContext()), fleet).PruneAsync(request, context.CancellationToken);

    public override async Task<SetPinResponse> SetPin(SetPinRequest request, ServerCallContext context) =>
        new() { Changed = await Pins(context).SetAsync(request, context.CancellationToken) };

    public override async Task<ListPinsResponse> ListPins(ListPinsRequest request, ServerCallContext context)
    {
        var pins = await Pins(context).ListAsync(context.CancellationToken);
        return new()
        {
            Pins =
            {
                pins.Select(static pin => new ListPinsResponse.Types.Pin
                {
                    Release = pin.Release,
                    Holder = pin.Holder,
                }),
            },
        };
    }

    private PinnedReleases Pins(ServerCallContext context) => new(access.Store(context.GetHttpContext()));
}
