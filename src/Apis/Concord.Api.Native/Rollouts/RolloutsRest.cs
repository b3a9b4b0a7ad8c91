using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Rest;
using Concord.Api.Native.Rest.Released;
using Concord.Configuration.Rollouts;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Native.Rollouts;

internal static class RolloutsRest
{
    private static readonly (RolloutCommand Command, string Summary)[] Commands =
    [
        (RolloutCommand.Pause, "Stops a rollout at its step; a failed gate still aborts it"),
        (RolloutCommand.Resume, "Continues a paused rollout"),
        (RolloutCommand.Continue, "Lets a step end that waits for a person; its gates must still pass"),
        (RolloutCommand.Promote, "Ends the present step without waiting for its gates"),
        (RolloutCommand.Complete, "Skips all remaining steps, and gives the release to everybody"),
        (RolloutCommand.Abort, "Takes the release back from the canaries"),
    ];

    public static void Map(RouteGroupBuilder api)
    {
        var v1 = api.MapGroup("").WithMetadata(ConfigsRest.Read).WithTags("Rollouts");
        v1.MapPost("/rollouts", StartAsync)
            .WithName("StartRollout")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Publishes drafts in steps, and takes them back if a gate fails")
            .Accepts<StartRolloutBody>("application/json", RestDescription.AnyType);
        v1.MapGet("/rollouts", ListAsync).WithName("ListRollouts").WithSummary("Rollouts, newest first; 20 by default");
        v1.MapGet("/rollouts/{number:long}", GetAsync).WithName("GetRollout").WithSummary("One rollout with its gates");
        v1.MapGet("/releases/{number:long}/outcome", GetOutcomeAsync)
            .WithName("GetOutcome")
            .WithSummary("How many instances have applied or rejected a release");
        foreach (var (command, summary) in Commands)
        {
            v1.MapPost(
                    $"/rollouts/{{number:long}}/{command.ToString().ToLowerInvariant()}",
                    (long number, RolloutAccess access, HttpContext http) => ControlAsync(number, command, access, http)
                )
                .WithName($"{command}Rollout")
                .WithMetadata(ConfigsRest.Edit)
                .ProducesWriteProblems()
                .WithSummary(summary)
                .Accepts<ControlRolloutBody>("application/json", RestDescription.AnyType);
        }
    }

    private static async Task<Results<Created<PublishedBody>, Ok<PublishedBody>>> StartAsync(
        RolloutAccess access,
        HttpContext http
    )
    {
        var body = await RestRequests.JsonAsync(
            http.Request,
            RolloutRestJson.Default.StartRolloutBody,
            http.RequestAborted
        );
        var (publish, plan) = (body.Publish ?? new(Targets: null), (body.Plan ?? new()).ToPlan());
        var targets = ReleaseEndpoints.Targets(publish.Targets);
        var started = PublishedBody.Of(
            await access.For(http).StartAsync(targets, publish.ToRequest(http.Request), plan, http.RequestAborted)
        );
        return started.DryRun
            ? TypedResults.Ok(started)
            : TypedResults.Created($"/v1/rollouts/{started.Release}", started);
    }

    private static async Task<Ok<RolloutList>> ListAsync(
        string? app,
        string? env,
        int? limit,
        long? before,
        RolloutAccess access,
        HttpContext http
    )
    {
        var (page, more) = await access
            .For(http)
            .ListAsync(app ?? "", env ?? "", limit ?? 0, before ?? 0, http.RequestAborted);
        return TypedResults.Ok(new RolloutList([.. page.Select(Rollout.Of)], more));
    }

    private static async Task<Ok<Rollout>> GetAsync(long number, RolloutAccess access, HttpContext http) =>
        TypedResults.Ok(Rollout.Of(await access.For(http).GetAsync(number, http.RequestAborted)));

    private static async Task<Ok<DeliveryOutcome>> GetOutcomeAsync(
        long number,
        RolloutAccess access,
        HttpContext http
    ) => TypedResults.Ok(DeliveryOutcome.Of(await access.For(http).GetOutcomeAsync(number, http.RequestAborted)));

    private static async Task<Ok<Rollout>> ControlAsync(
        long number,
        RolloutCommand command,
        RolloutAccess access,
        HttpContext http
    )
    {
        var body = await RestRequests.JsonAsync(
            http.Request,
            RolloutRestJson.Default.ControlRolloutBody,
            http.RequestAborted,
            whenEmpty: new()
        );
        var author = RestRequests.Author(http.Request, body.Author);
        return TypedResults.Ok(Rollout.Of(await access.ControlAsync(http, number, command, author, body.Reason ?? "")));
    }
}
