using Concord.Api.Native.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Releases;
using Concord.Configuration.Retention;
using Concord.Configuration.Undo;
using Concord.Protocol.V1;
using Grpc.Core;
using Confirmations = Concord.Configuration.Model.Confirmations;

namespace Concord.Api.Native.Configs.Rpc;

internal sealed class HistoryService(ConfigAccess access, FleetInstances fleet) : History.HistoryBase
{
    public override Task<UndoResponse> Undo(UndoRequest request, ServerCallContext context) =>
        UndoAsync(
            access.Releases(context.GetHttpContext()),
            request,
            isForAllRegions: false,
            context.CancellationToken
        );

    public static async Task<UndoResponse> UndoAsync(
        ConfigReleases releases,
        UndoRequest request,
        bool isForAllRegions,
        CancellationToken cancellation
    )
    {
        var order = new UndoOrder(Requests.Targets(request.Targets))
        {
            ToRelease = request.ToRelease,
            Revert = request.Revert,
            Keys = request.Keys,
            Keeps = UndoOrder.Keeping(request.KeepSecrets, request.KeepFlags),
            AsDrafts = request.Draft,
        };
        var release = new ReleaseRequest(request.Author, request.Message, request.DryRun, IfPlan: request.IfPlan)
        {
            WithPreview = request.WithPreview,
            Emergency = request.Emergency,
            Confirmed = Confirmations.Of(request.Confirm),
            IsForAllRegions = isForAllRegions,
        };
        var outcome = await new ConfigUndo(releases).ApplyAsync(order, release, cancellation);
        return new()
        {
            Release = Messages.Outcome(outcome.Release),
            RollbackTo = outcome.RollbackTo,
            RestoresSecrets = outcome.Restores.HasFlag(Restored.Secrets),
            SwitchesFlagsOn = outcome.Restores.HasFlag(Restored.Flags),
            Requirements = outcome.Requirements is { } required ? ApprovalsService.Message(required) : null,
        };
    }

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
