using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Command = Concord.Protocol.V1.ControlRolloutRequest.Types.Command;
using RolloutsClient = Concord.Protocol.V1.Rollouts.RolloutsClient;

namespace Concord.WebConsole.Pages.Rollouts;

/// <summary>The list of rollouts, and the live page of one with its buttons.</summary>
internal static class RolloutsPage
{
    public const string StrategyField = "strategy";

    public static void Map(PageRoutes pages)
    {
        pages.Get("rollouts", ListAsync);
        pages.Get("rollouts/{number:long}", ShowAsync);
        pages.Post("rollouts/{number:long}", ControlAsync);
    }

    public static string Address(long release) => FormattableString.Invariant($"rollouts/{release}");

    /// <summary>Publishes at once, or with the strategy of the form. Returns the page that shows the result.</summary>
    public static async Task<string> PublishAsync(Visit visit, PublishRequest request)
    {
        if (visit.Form(StrategyField) is not { Length: > 0 } strategy)
        {
            return Link.Release((await visit.Configs.PublishAsync(request, cancellationToken: visit.Aborted)).Release);
        }

        var start = new StartRolloutRequest
        {
            Publish = request,
            Plan = new() { Strategy = strategy },
        };
        return Address((await Api(visit).StartRolloutAsync(start, cancellationToken: visit.Aborted)).Release);
    }

    private static async Task ListAsync(Visit visit) =>
        await visit.ShowAsync<RolloutList>(
            await Api(visit)
                .ListRolloutsAsync(new() { Before = visit.Number("before") }, cancellationToken: visit.Aborted)
        );

    private static async Task ShowAsync(Visit visit) =>
        await visit.ShowAsync<RolloutView>(
            await Api(visit).GetRolloutAsync(new() { Release = Number(visit) }, cancellationToken: visit.Aborted)
        );

    private static async Task ControlAsync(Visit visit)
    {
        var request = new ControlRolloutRequest
        {
            Release = Number(visit),
            Command = Enum.TryParse<Command>(visit.Form("command"), out var command) ? command : Command.Unspecified,
            Author = Authors.Of(visit),
        };
        await Api(visit).ControlRolloutAsync(request, cancellationToken: visit.Aborted);
        await visit.GoTo(Address(request.Release));
    }

    private static long Number(Visit visit) => long.Parse(visit.Route("number"), CultureInfo.InvariantCulture);

    private static RolloutsClient Api(Visit visit) => new(visit.Api);
}
