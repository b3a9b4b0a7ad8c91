using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Rollouts;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Configurations;

/// <param name="Plan">What publishing would do; null if it is refused.</param>
/// <param name="Problem">Why publishing is refused.</param>
public sealed record ChangesModel(
    EnvironmentHead Head,
    IReadOnlyList<KeyChange> Changes,
    IReadOnlyList<ConfigurationId> TextOnly,
    PublishResponse? Plan,
    PageProblem? Problem,
    string Message
)
{
    /// <summary>
    /// The documents to show. The changes are read after the head, so they may belong to a draft that the head does not
    /// have.
    /// </summary>
    public IEnumerable<ConfigurationId> Drafts =>
        Head
            .Configurations.Where(static one => one.HasDraft)
            .Select(static one => one.Id)
            .Union(Changes.Select(static change => change.Id))
            .Union(TextOnly);

    /// <summary>The drafts are not those that the visitor wanted to publish.</summary>
    public bool HasMoved { get; init; }

    /// <summary>Null if the visitor can neither publish this nor request a review.</summary>
    public PolicyRequirements? Requirements { get; init; }

    /// <summary>The visitor has tried to publish.</summary>
    public bool WasSent { get; init; }
}

/// <summary>What publishing the drafts changes, which instances it reaches, and the button for it.</summary>
internal static class ChangesPage
{
    /// <summary>The field that an error names if the changes are not those that were shown.</summary>
    public const string PlanField = "if_plan";

    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/changes", static async visit =>
            await visit.ShowAsync<Changes>(await ReadAsync(visit, ""))
        );
        pages.Post("apps/{app}/{env}/changes", PublishAsync);
    }

    private static async Task<ChangesModel> ReadAsync(Visit visit, string message, bool mayBeMissing = false)
    {
        var head = await EnvironmentHead.ReadAsync(visit, mayBeMissing);
        if (head.Drafts == 0)
        {
            return new(head, [], [], null, null, message);
        }

        var request = Request(head.Application, head.Environment);
        request.Author = Authors.Of(visit);
        request.DryRun = request.WithPreview = true;
        var requirements = await PublishForm.RequirementsAsync(visit, request.Targets);
        try
        {
            // The page shows the changes of this plan, and the form publishes this plan.
            var plan = await visit.Configs.PublishAsync(request, cancellationToken: visit.Aborted);
            return new(head, plan.Changes, plan.TextOnly, plan, null, message) { Requirements = requirements };
        }
        catch (RpcException e)
            when (PageProblem.Of(e) is { Kind: ProblemKind.Refused or ProblemKind.NotAllowed } problem)
        {
            var difference = await visit.Configs.DiffAsync(
                new() { Targets = { request.Targets } },
                cancellationToken: visit.Aborted
            );
            var model = new ChangesModel(head, difference.Changes, difference.TextOnly, null, problem, message);
            return requirements is { MayPublish: false }
                ? model with
                {
                    Problem = null,
                    Requirements = requirements,
                }
                : model;
        }
    }

    private static async Task PublishAsync(Visit visit)
    {
        var request = Request(visit.Route("app"), visit.Route("env"));
        request.Author = Authors.Take(visit);
        request.Message = visit.Form("message");
        request.IfPlan = visit.Form("seen");
        request.Emergency = PublishForm.Emergency(visit);
        if (request.IfPlan.Length == 0 && !PublishForm.AsksForReview(visit))
        {
            throw new RpcException(new(StatusCode.InvalidArgument, "The form does not name its changes."));
        }

        string result;
        try
        {
            result = PublishForm.AsksForReview(visit)
                ? await PublishForm.RequestReviewAsync(visit, request.Targets)
                : await RolloutsPage.PublishAsync(visit, request);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = visit.ProblemOfWrite(e);
            var present = await ReadAsync(visit, request.Message, mayBeMissing: true) with { WasSent = true };
            if (present.Head.Drafts == 0 && problem.Kind is ProblemKind.Refused or ProblemKind.NotThere)
            {
                await visit.ShowAsync<Changes>(present with { HasMoved = true });
            }
            else if (problem.Detail?.Field == PlanField)
            {
                await visit.ShowAsync<Changes>(present with { HasMoved = true }, StatusCodes.Status409Conflict);
            }
            else
            {
                await visit.ShowAsync<Changes>(present with { Problem = problem }, problem.Status);
            }

            return;
        }

        await visit.GoTo(result);
    }

    private static PublishRequest Request(string application, string environment) =>
        new()
        {
            Targets =
            {
                new Target { Application = application, Environment = environment },
            },
        };
}
