using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Command = Concord.Protocol.V1.ControlRolloutRequest.Types.Command;
using RolloutsClient = Concord.Protocol.V1.Rollouts.RolloutsClient;

namespace Concord.WebConsole.Pages.Rollouts;

/// <param name="Canaries">The first ones, while it is active.</param>
public sealed record RolloutModel(RolloutStatus Status, ListFleetResponse Canaries, IReadOnlyList<KeyChange> Changes);

/// <summary>The list of rollouts, and the live page of one with its buttons.</summary>
internal static class RolloutsPage
{
    public const string StrategyField = "strategy";

    private const int CanariesShown = 20;

    public static void Map(PageRoutes pages)
    {
        pages.Get("rollouts", ListAsync);
        pages.Get("rollouts/{number:long}", ShowAsync);
        pages.Post("rollouts/{number:long}", static visit =>
            visit.Form("command") == "Redraft" ? RedraftAsync(visit) : ControlAsync(visit)
        );
    }

    public static string Address(long release) => FormattableString.Invariant($"rollouts/{release}");

    /// <summary>Publishes at once, or with the strategy of the form. Returns the page that shows the result.</summary>
    public static async Task<string> PublishAsync(Visit visit, PublishRequest request)
    {
        var strategy = visit.Form(StrategyField);
        var settings = RolloutForm.Read(visit);
        if (strategy.Length == 0 && settings is null)
        {
            return Link.Release((await visit.Configs.PublishAsync(request, cancellationToken: visit.Aborted)).Release);
        }

        await RolloutForm.RequireKnownHostsAsync(visit);
        var start = new StartRolloutRequest
        {
            Publish = request,
            Plan = new()
            {
                Strategy = strategy,
                Steps = { settings?.Steps?.Items ?? [] },
                BakeMs = settings?.BakeMs ?? 0,
                Manual = settings?.Manual ?? false,
                TimeoutMs = settings?.TimeoutMs ?? 0,
                TolerancePercent = settings?.TolerancePercent ?? 0,
            },
        };
        return Address((await Api(visit).StartRolloutAsync(start, cancellationToken: visit.Aborted)).Release);
    }

    private static async Task ListAsync(Visit visit) =>
        await visit.ShowAsync<RolloutList>(
            await Api(visit)
                .ListRolloutsAsync(new() { Before = visit.Number("before") }, cancellationToken: visit.Aborted)
        );

    private static async Task ShowAsync(Visit visit)
    {
        var number = Number(visit);
        var status = await Api(visit).GetRolloutAsync(new() { Release = number }, cancellationToken: visit.Aborted);
        var release = await visit.Configs.GetReleaseAsync(new() { Number = number }, cancellationToken: visit.Aborted);
        var canaries = status.State is RolloutStatus.Types.State.Running or RolloutStatus.Types.State.Paused
            ? await visit.Overview.ListFleetAsync(
                new()
                {
                    Release = number,
                    ByProcess = true,
                    WorstFirst = true,
                    Limit = CanariesShown,
                },
                cancellationToken: visit.Aborted
            )
            : new();
        await visit.ShowAsync<RolloutView>(new RolloutModel(status, canaries, release.Changes));
    }

    private static async Task RedraftAsync(Visit visit)
    {
        var request = new RedraftRolloutRequest { Release = Number(visit), Author = Authors.Of(visit) };
        var drafts = (await Api(visit).RedraftRolloutAsync(request, cancellationToken: visit.Aborted)).Drafts;
        await visit.GoTo(
            drafts is [var first, ..]
                ? Link.Environment(first.Application, first.Environment)
                : Address(request.Release)
        );
    }

    private static async Task ControlAsync(Visit visit)
    {
        var request = new ControlRolloutRequest
        {
            Release = Number(visit),
            Command = Enum.TryParse<Command>(visit.Form("command"), out var command) ? command : Command.Unspecified,
            Author = Authors.Of(visit),
        };
        if (request.Command is Command.Continue or Command.Resume or Command.Promote)
        {
            await RequireShownStepAsync(visit);
        }

        await Api(visit).ControlRolloutAsync(request, cancellationToken: visit.Aborted);
        await visit.GoTo(Address(request.Release));
    }

    /// <summary>Tells a step that waits for a person from the same step before, because Resume would end it.</summary>
    public static string StepOf(RolloutStatus rollout) =>
        string.Create(CultureInfo.InvariantCulture, $"{rollout.Passed}{(rollout.IsWaiting ? " waiting" : "")}");

    /// <summary>A page that is out of date must not end a step that its reader has not seen.</summary>
    private static async Task RequireShownStepAsync(Visit visit)
    {
        var now = await Api(visit).GetRolloutAsync(new() { Release = Number(visit) }, cancellationToken: visit.Aborted);
        if (visit.Form("step") is { Length: > 0 } shown && shown != StepOf(now))
        {
            throw new RpcException(new(StatusCode.Aborted, "The rollout has moved on. Look at it again."));
        }
    }

    private static long Number(Visit visit) => long.Parse(visit.Route("number"), CultureInfo.InvariantCulture);

    private static RolloutsClient Api(Visit visit) => new(visit.Api);
}
