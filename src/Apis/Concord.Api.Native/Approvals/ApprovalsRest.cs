using System.ComponentModel;
using System.Text.Json.Serialization;
using Concord.Api.Native.Configs;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Rest;
using Concord.Configuration.Approvals;
using Concord.Configuration.Reviews;
using Microsoft.AspNetCore.Http.HttpResults;
using Confirmations = Concord.Configuration.Model.Confirmations;
using PublishPolicy = Concord.Api.Native.Rest.Released.PublishPolicy;
using RolloutSettings = Concord.Configuration.Model.RolloutSettings;

namespace Concord.Api.Native.Approvals;

internal static class ApprovalsRest
{
    public static void Map(RouteGroupBuilder v1)
    {
        var policies = v1.MapGroup("/policies").WithTags("Approvals").WithMetadata(ConfigsRest.Read);
        policies.MapGet("", ListPoliciesAsync).WithName("ListPolicies").WithSummary("All policies");
        policies
            .MapPatch("/{app}/{env}", SetPolicyAsync)
            .WithName("SetPolicy")
            .WithMetadata(NativeApi.RootRest)
            .ProducesWriteProblems()
            .WithSummary("Creates a policy, or changes the given settings of one. Both names may contain *")
            .Accepts<PolicyEdit>("application/json", RestDescription.AnyType);
        policies
            .MapDelete("/{app}/{env}", DeletePolicyAsync)
            .WithName("DeletePolicy")
            .WithMetadata(NativeApi.RootRest)
            .ProducesWriteProblems()
            .WithSummary("Deletes a policy, and returns the remaining ones");

        var reviews = v1.MapGroup("/reviews").WithTags("Approvals").WithMetadata(ConfigsRest.Read);
        reviews.MapGet("", ListAsync).WithName("ListReviews").WithSummary("The open reviews, newest first");
        reviews.MapGet("/{review:long}", GetAsync).WithName("GetReview").WithSummary("A review with its change");
        reviews
            .MapPost("", RequestAsync)
            .WithName("RequestReview")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Opens one review for the drafts, or for a rollback, of all targets")
            .Accepts<ReviewRequestBody>("application/json", RestDescription.AnyType);
        reviews
            .MapPost("/{review:long}/{step}", ActAsync)
            .WithName("ActOnReview")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .WithSummary("Comments on, decides, publishes or schedules a review")
            .Accepts<ReviewActionBody>("application/json", RestDescription.AnyType);
    }

    private static async Task<Ok<PolicyListBody>> ListPoliciesAsync(ConfigAccess access, HttpContext http) =>
        TypedResults.Ok(
            new PolicyListBody([
                .. (await access.Policies(http).ListAsync(http.RequestAborted)).Select(PublishPolicy.Of),
            ])
        );

    private static async Task<Ok<PublishPolicy>> SetPolicyAsync(
        string app,
        string env,
        ConfigAccess access,
        HttpContext http
    )
    {
        var edit = await RestRequests.JsonAsync(http.Request, ApprovalsJson.Default.PolicyEdit, http.RequestAborted);
        return TypedResults.Ok(
            PublishPolicy.Of(
                await access
                    .Policies(http)
                    .SetAsync($"{app}/{env}", edit, http.RequestAborted, ConfigRequests.Match(http.Request))
            )
        );
    }

    private static async Task<Ok<PolicyListBody>> DeletePolicyAsync(
        string app,
        string env,
        ConfigAccess access,
        HttpContext http
    )
    {
        await access.Policies(http).DeleteAsync($"{app}/{env}", http.RequestAborted);
        return await ListPoliciesAsync(access, http);
    }

    private static async Task<Ok<ReviewPage>> ListAsync(
        bool? closed,
        long? before,
        ConfigAccess access,
        HttpContext http
    ) => TypedResults.Ok(await access.Reviews(http).ListAsync(closed ?? false, before ?? 0, http.RequestAborted));

    private static async Task<Ok<ReviewBody>> GetAsync(long review, ConfigAccess access, HttpContext http) =>
        Answer(await access.Reviews(http).GetAsync(review, RestRequests.Author(http.Request), http.RequestAborted));

    private static async Task<Ok<ReviewBody>> RequestAsync(ConfigAccess access, HttpContext http)
    {
        var body = await RestRequests.JsonAsync(
            http.Request,
            ApprovalsJson.Default.ReviewRequestBody,
            http.RequestAborted
        );
        var request = new ReviewAction(RestRequests.Author(http.Request, body.Author), body.Message ?? "", At: body.At)
        {
            Confirmed = Confirmations.Of(body.Confirm),
        };
        return Answer(
            await access
                .Reviews(http)
                .RequestAsync(ReleaseEndpoints.Targets(body.Targets), body.RollbackTo, request, http.RequestAborted)
        );
    }

    private static async Task<Ok<ReviewBody>> ActAsync(long review, string step, ConfigAccess access, HttpContext http)
    {
        var body = await RestRequests.JsonAsync(
            http.Request,
            ApprovalsJson.Default.ReviewActionBody,
            http.RequestAborted,
            whenEmpty: new()
        );
        var action = new ReviewAction(
            RestRequests.Author(http.Request, body.Author),
            body.Comment ?? "",
            body.Plan ?? "",
            body.At,
            body.Strategy ?? ""
        )
        {
            Rollout = body.Rollout,
            Confirmed = Confirmations.Of(body.Confirm),
        };
        return Answer(await access.Reviews(http).ActAsync(review, step, action, http.RequestAborted));
    }

    private static Ok<ReviewBody> Answer(ReviewReport report) =>
        TypedResults.Ok(
            new ReviewBody(
                report.Review,
                report.Timeline,
                report.Change is { } change ? PublishedBody.Of(new(change, 0)) : null,
                report.Change?.Mark,
                report.MayApprove,
                report.Warnings,
                report.Impact
            )
        );
}

internal sealed record PolicyListBody(IReadOnlyList<PublishPolicy> Policies);

internal sealed record ReviewRequestBody(
    IReadOnlyList<TargetBody>? Targets,
    string? Message = null,
    string? Author = null,
    [property: Description("Review a rollback to this release instead of the drafts.")] long RollbackTo = 0,
    [property: Description("Also schedule it, such as 2027-03-01T06:00:00Z.")] DateTimeOffset? At = null,
    [property: Description(RestDescription.Confirm)] IReadOnlyList<string>? Confirm = null
);

internal sealed record ReviewActionBody(
    string? Comment = null,
    string? Author = null,
    [property: Description("The plan that was shown. Default: the change as it was requested.")] string? Plan = null,
    [property: Description("To schedule, such as 2027-03-01T06:00:00Z.")] DateTimeOffset? At = null,
    [property: Description("A rollout strategy. Default: the required one, if any.")] string? Strategy = null,
    [property: Description("Changes the strategy. Default: the settings of the policies.")]
        RolloutSettings? Rollout = null,
    [property: Description(RestDescription.Confirm)] IReadOnlyList<string>? Confirm = null
);

internal sealed record ReviewBody(
    ReviewSummary Review,
    IReadOnlyList<TimelineEntry> Timeline,
    PublishedBody? Change,
    string? Plan,
    bool MayApprove,
    IReadOnlyList<string> Warnings,
    [property: Description("With the present fleet, or that of the release that was just made.")]
        Configuration.Model.ChangeImpact? Impact
);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow
)]
[JsonSerializable(typeof(PolicyListBody))]
[JsonSerializable(typeof(PolicyEdit))]
[JsonSerializable(typeof(ReviewRequestBody))]
[JsonSerializable(typeof(ReviewActionBody))]
[JsonSerializable(typeof(ReviewBody))]
[JsonSerializable(typeof(ReviewPage))]
internal sealed partial class ApprovalsJson : JsonSerializerContext;
