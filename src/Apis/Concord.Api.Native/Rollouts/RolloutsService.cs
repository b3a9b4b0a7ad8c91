using Concord.Api.Native.Configs;
using Concord.Api.Native.Configs.Rpc;
using Concord.Configuration.Delivery;
using Concord.Configuration.Rollouts;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Api.Native.Rollouts;

public sealed class RolloutsService(RolloutAccess access, ConfigAccess configs) : Protocol.V1.Rollouts.RolloutsBase
{
    public override async Task<PublishResponse> StartRollout(StartRolloutRequest request, ServerCallContext context)
    {
        var publish = request.Publish ?? new();
        var (targets, plan) = (
            Requests.Targets(publish.Targets, publish.Selections),
            RolloutMessages.Plan(request.Plan ?? new())
        );
        return Messages.Outcome(
            await For(context).StartAsync(targets, Requests.Release(publish), plan, context.CancellationToken)
        );
    }

    public override async Task<RolloutStatus> GetRollout(GetRolloutRequest request, ServerCallContext context) =>
        access.Status(
            context.GetHttpContext(),
            await For(context).GetAsync(request.Release, context.CancellationToken)
        );

    public override async Task<ListRolloutsResponse> ListRollouts(
        ListRolloutsRequest request,
        ServerCallContext context
    )
    {
        var (page, more) = await For(context)
            .ListAsync(
                request.Application,
                request.Environment,
                request.Limit,
                request.Before,
                context.CancellationToken
            );
        return new() { Rollouts = { page.Select(one => access.Status(context.GetHttpContext(), one)) }, More = more };
    }

    public override async Task<RolloutStatus> ControlRollout(
        ControlRolloutRequest request,
        ServerCallContext context
    ) =>
        access.Status(
            context.GetHttpContext(),
            await access.ControlAsync(
                context.GetHttpContext(),
                request.Release,
                (RolloutCommand)request.Command,
                request.Author,
                request.Reason
            )
        );

    public override async Task<RedraftRolloutResponse> RedraftRollout(
        RedraftRolloutRequest request,
        ServerCallContext context
    )
    {
        var store = configs.Store(context.GetHttpContext());
        var paths = await RolloutRedraft.SaveAsync(store, request.Release, request.Author, context.CancellationToken);
        return new() { Drafts = { paths.Select(Messages.Id) } };
    }

    public override async Task<GetOutcomeResponse> GetOutcome(GetOutcomeRequest request, ServerCallContext context) =>
        RolloutMessages.Outcome(await For(context).GetOutcomeAsync(request.Release, context.CancellationToken));

    private ConfigRollouts For(ServerCallContext context) => access.For(context.GetHttpContext());
}
