using System.ComponentModel;
using Concord.Api.Native.Rest;
using Concord.Configuration.Delivery;
using Concord.Configuration.Releases;
using Concord.Configuration.Retention;
using Concord.Configuration.Storage;
using Concord.Configuration.Undo;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Microsoft.AspNetCore.Http.HttpResults;
using Confirmations = Concord.Configuration.Model.Confirmations;

namespace Concord.Api.Native.Configs.Rest;

internal static class HistoryEndpoints
{
    private const string PinRoute = "/apps/{app}/{env}/pins/{number:long}";

    public static void Map(RouteGroupBuilder v1)
    {
        var routes = v1.MapGroup("").WithTags("Releases");
        routes
            .MapPost("/releases/prune", PruneAsync)
            .WithName("Prune")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary(
                "Deletes old versions for good. Repeat the request with its cursor while the answer has 'next'"
            )
            .Accepts<PruneBody>("application/json", RestDescription.AnyType);
        routes
            .MapPost("/releases/undo", UndoAsync)
            .WithName("Undo")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Undoes the newest change of the targets, rolls them back, or reverts the keys of one release")
            .Accepts<UndoBody>("application/json", RestDescription.AnyType);
        routes.MapGet("/pins", ListPinsAsync).WithName("ListPins").WithSummary("The releases that are never pruned");
        routes
            .MapPut(PinRoute, SetPinAsync)
            .WithName("Pin")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Protects the state after a release from pruning");
        routes
            .MapDelete(PinRoute, SetPinAsync)
            .WithName("Unpin")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Removes the pin of this environment from a release");
    }

    private static async Task<Results<Created<PublishedBody>, Ok<PublishedBody>>> UndoAsync(
        ConfigAccess access,
        HttpContext http
    )
    {
        var body = await RestRequests.JsonAsync(http.Request, RestJson.Default.UndoBody, http.RequestAborted);
        var order = new UndoOrder(ReleaseEndpoints.Targets(body.Targets))
        {
            ToRelease = body.ToRelease,
            Revert = body.Revert,
            Keys = [.. JsonBody.NotNull(body.Keys, "keys")],
            Keeps = UndoOrder.Keeping(body.KeepSecrets, body.KeepFlags),
            AsDrafts = body.Draft,
        };
        var request = new ReleaseRequest(
            RestRequests.Author(http.Request, body.Author),
            body.Message ?? "",
            body.DryRun
        )
        {
            WithPreview = body.WithPreview,
            Emergency = body.Emergency ?? "",
            Confirmed = Confirmations.Of(body.Confirm),
        };
        return ReleaseEndpoints.Answer(
            (await new ConfigUndo(access.Releases(http)).ApplyAsync(order, request, http.RequestAborted)).Release
        );
    }

    private static async Task<Ok<PrunedBody>> PruneAsync(ConfigAccess access, FleetInstances fleet, HttpContext http)
    {
        var body = await RestRequests.JsonAsync(http.Request, RestJson.Default.PruneBody, http.RequestAborted);
        var request = new PruneRequest
        {
            Application = body.Application ?? "",
            Environment = body.Environment ?? "",
            Keep = body.Keep,
            OlderThanSeconds = body.OlderThanSeconds,
            DryRun = body.DryRun,
            IgnoreUnreachable = body.IgnoreUnreachable,
            Author = RestRequests.Author(http.Request, body.Author),
            Cursor = body.Cursor ?? "",
        };
        var response = await new HistoryPruner(access.Store(http), fleet).PruneAsync(request, http.RequestAborted);
        var pruned = response.Configurations.Select(static one => new PrunedVersions(
            ConfigurationName.Of(
                ConfigPath.From(one.Id.Application, one.Id.Environment, one.Id.Name, one.Id.Selector, "id")
            ),
            one.Versions,
            one.Bytes
        ));
        return TypedResults.Ok(
            new PrunedBody(
                [.. pruned],
                body.DryRun,
                response.Compacted,
                response.Next.Length == 0 ? null : response.Next
            )
        );
    }

    private static async Task<Ok<PinList>> ListPinsAsync(ConfigAccess access, HttpContext http) =>
        TypedResults.Ok(new PinList(await new PinnedReleases(access.Store(http)).ListAsync(http.RequestAborted)));

    private static async Task<Ok<PinChange>> SetPinAsync(
        string app,
        string env,
        long number,
        ConfigAccess access,
        HttpContext http
    )
    {
        var request = new SetPinRequest
        {
            Application = app,
            Environment = env,
            Release = number,
            Pinned = HttpMethods.IsPut(http.Request.Method),
            Author = RestRequests.Author(http.Request, null),
        };
        return TypedResults.Ok(
            new PinChange(await new PinnedReleases(access.Store(http)).SetAsync(request, http.RequestAborted))
        );
    }
}

internal sealed record UndoBody(
    [property: Description("Required unless a release is named.")] IReadOnlyList<TargetBody>? Targets = null,
    [property: Description("Roll back to the state after this release.")] long ToRelease = 0,
    [property: Description("Take back only the keys of this release.")] long Revert = 0,
    [property: Description("For 'revert': only these keys or groups.")] IReadOnlyList<string>? Keys = null,
    [property: Description("Not even a secret that was removed since comes back.")] bool KeepSecrets = false,
    [property: Description("Feature flags do not change at all.")] bool KeepFlags = false,
    [property: Description("Save drafts instead of publishing. The response reads like a dry run.")] bool Draft = false,
    string? Message = null,
    string? Author = null,
    bool DryRun = false,
    bool WithPreview = false,
    [property: Description("Skip approvals, freezes and required rollouts for this reason.")] string? Emergency = null,
    [property: Description(RestDescription.Confirm)] IReadOnlyList<string>? Confirm = null
);

internal sealed record PruneBody(
    [property: Description("Without it, all applications are pruned.")] string? Application = null,
    string? Environment = null,
    [property: Description("So many of the newest versions of each configuration stay.")] int Keep = 0,
    [property: Description("Versions stay that were live within this time.")] long OlderThanSeconds = 0,
    bool DryRun = false,
    [property: Description("Also prune if a member does not answer.")] bool IgnoreUnreachable = false,
    string? Author = null,
    [property: Description("The value of 'next' from the previous answer.")] string? Cursor = null
);

internal sealed record PrunedVersions(ConfigurationName Id, int Versions, long Bytes);

internal sealed record PrunedBody(
    IReadOnlyList<PrunedVersions> Configurations,
    bool DryRun,
    bool Compacted,
    string? Next
) : IDryRunBody;

internal sealed record PinList(IReadOnlyList<ReleasePin> Pins);

internal sealed record PinChange(bool Changed);
