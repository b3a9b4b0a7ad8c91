using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

/// <summary>Passes the calls for rollouts on. An old answer would mislead, so none is remembered.</summary>
internal sealed class AgentRolloutsService(Upstream upstream) : Rollouts.RolloutsBase
{
    private readonly Rollouts.RolloutsClient _servers = new(upstream.Invoker);

    public override Task<PublishResponse> StartRollout(StartRolloutRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.StartRolloutAsync(request, options), context);

    public override Task<RolloutStatus> GetRollout(GetRolloutRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.GetRolloutAsync(request, options), context);

    public override Task<ListRolloutsResponse> ListRollouts(ListRolloutsRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.ListRolloutsAsync(request, options), context);

    public override Task<RolloutStatus> ControlRollout(ControlRolloutRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.ControlRolloutAsync(request, options), context);

    public override Task<GetOutcomeResponse> GetOutcome(GetOutcomeRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.GetOutcomeAsync(request, options), context);
}
