using Concord.Api.Errors;
using Concord.Api.Native.Configs.Rpc;
using Concord.Api.Native.Rollouts;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Kernel;
using Concord.Paxos;
using Concord.Protocol.V1;
using Concord.Regions;
using Grpc.Core;

namespace Concord.Api.Native.Regions;

/// <summary>Releases for all regions. A caller that goes away cannot separate the release from its spreading.</summary>
public sealed partial class RegionsService
{
    public override Task<PublishResponse> PublishEverywhere(PublishRequest request, ServerCallContext context) =>
        TryAsync(async () =>
        {
            var targets = Requests.Targets(request.Targets, request.Selections);
            await RequireRegionsAsync(targets, context);
            var release = Requests.Release(request) with { IsForAllRegions = true };
            var response = Messages.Outcome(
                await access.Releases(context.GetHttpContext()).PublishAsync(targets, release, CancellationToken.None)
            );
            await SpreadAllAsync(targets, response, "Repeat the command", context);
            return response;
        });

    public override Task<UndoResponse> UndoEverywhere(UndoRequest request, ServerCallContext context) =>
        TryAsync(async () =>
        {
            var targets = Requests.Targets(request.Targets);
            await RequireRegionsAsync(targets, context);
            var here = access.Releases(context.GetHttpContext());
            var response = await HistoryService.UndoAsync(here, request, isForAllRegions: true, CancellationToken.None);
            var retry =
                response.RollbackTo > 0 ? $"Repeat the command with --to {response.RollbackTo}" : "Repeat the command";
            await SpreadAllAsync(request.Draft ? [] : targets, response.Release, retry, context);
            return response;
        });

    public override Task<GetSpreadResponse> GetSpread(SpreadReleaseRequest request, ServerCallContext context) =>
        TryAsync(async () =>
        {
            await store.RequireRootAsync(context);
            return await releases.ReportAsync(request.Application, request.Environment, context.CancellationToken);
        });

    public override Task<PublishResponse> StartRegionalRollout(
        StartRegionalRolloutRequest request,
        ServerCallContext context
    ) =>
        TryAsync(async () =>
        {
            var publish = request.Publish ?? new();
            var targets = Requests.Targets(publish.Targets, publish.Selections);
            await RequireRegionsAsync(targets, context);
            var plan = RolloutMessages.Plan(request.Plan ?? new());
            var across = await rollouts.AcrossAsync(context.GetHttpContext(), request.Regions);
            return Messages.Outcome(
                await across.StartAsync(targets, Requests.Release(publish), plan, context.CancellationToken)
            );
        });

    private async Task RequireRegionsAsync(IReadOnlyList<ReleaseTarget> targets, ServerCallContext call)
    {
        await store.RequireRootAsync(call);
        var (problem, remedy) =
            targets.Count == 0 ? ("There is no target.", "Name each APP/ENV that the other regions should get.")
            : regions.List.Regions.Count == 0
                ? ("This cluster shares nothing with other regions.", "Add a region first.")
            : (null, "");
        if (problem is not null)
        {
            throw RpcErrors.Of(
                new ApiError(ErrorKind.Invalid, "invalid_request", problem, remedy) { Field = "targets" }
            );
        }
    }

    private async Task SpreadAllAsync(
        IReadOnlyList<ReleaseTarget> targets,
        PublishResponse made,
        string retry,
        ServerCallContext call
    )
    {
        foreach (
            var (application, environment) in made.DryRun
                ? []
                : targets.Select(static one => (one.Application, one.Environment)).Distinct()
        )
        {
            try
            {
                await SpreadAsync(application, environment, call, CancellationToken.None);
            }
            catch (Exception error)
                when (error is RegionException or RegionsChangedException || ApiError.In(error) is not null)
            {
                var kind = ApiError.In(error)?.Kind
                    ?? (error is RegionRefusalException ? ErrorKind.WrongState : ErrorKind.Unavailable);
                throw RpcErrors.Of(
                    new ApiError(
                        kind,
                        "not_spread",
                        $"Release {made.Release} is published here, but {application}/{environment} is not the release "
                            + $"of all regions: {error.Message}",
                        kind is ErrorKind.Invalid or ErrorKind.NotFound or ErrorKind.TooLarge
                            ? "Make the change in each of the other regions."
                            : $"{retry} when the other regions answer, or call Regions/SpreadRelease."
                    )
                );
            }
        }
    }

    private async Task<RegisterValue> SpreadAsync(
        string application,
        string environment,
        ServerCallContext call,
        CancellationToken cancellation
    )
    {
        await RecordAsync("region.publish", $"{application}/{environment}", call, cancellation);
        return await releases.SpreadAsync(application, environment, cancellation);
    }
}
