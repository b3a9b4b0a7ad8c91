using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Rollouts;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Reviews;

public sealed record ReviewsModel(bool WithClosed, ListReviewsResponse Found);

public sealed record ReviewModel(ReviewReport Report, PageProblem? Problem, string Comment)
{
    /// <summary>The keys that a rejected review still marks in the drafts.</summary>
    public IReadOnlyList<KeyChange> Left { get; init; } = [];

    /// <inheritdoc cref="Configurations.PendingRelease.Aborted"/>
    public RolloutStatus? Aborted { get; init; }

    /// <summary>The environments of its targets that the visitor may see.</summary>
    public IEnumerable<Target> Places =>
        Report
            .Review.Targets.Select(static one => one.Split('/', '@'))
            .Where(static parts => parts.Length > 1)
            .Select(static parts => new Target { Application = parts[0], Environment = parts[1] })
            .Distinct();
}

/// <summary>The list of reviews, and one review with its forms.</summary>
internal static class ReviewsPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("reviews", ListAsync);
        pages.Get("reviews/{number:long}", static visit => ShowAsync(visit, null, ""));
        pages.Post("reviews/{number:long}", ActAsync);
    }

    private static long Number(Visit visit) => long.Parse(visit.Route("number"), CultureInfo.InvariantCulture);

    private static async Task ListAsync(Visit visit)
    {
        var request = new ListReviewsRequest
        {
            WithClosed = visit.Query("show") == "all",
            Before = visit.Number("before"),
        };
        var found = await visit.Approvals.ListReviewsAsync(request, cancellationToken: visit.Aborted);
        await visit.ShowAsync<ReviewList>(new ReviewsModel(request.WithClosed, found));
    }

    private static async Task<ReviewReport> ReadAsync(Visit visit) =>
        await visit.Approvals.GetReviewAsync(new() { Number = Number(visit) }, cancellationToken: visit.Aborted);

    private static async Task ShowAsync(Visit visit, PageProblem? problem, string comment)
    {
        var model = new ReviewModel(await ReadAsync(visit), problem, comment);
        if (
            model.Report is
            { Change: { } change, Review: { RollbackTo: 0, Requirements: { MayPublish: true, Strategy: "" } } }
        )
        {
            model = model with
            {
                Aborted = await Configurations.PendingRelease.AbortedAsync(visit, model.Places, change),
            };
        }

        await visit.ShowAsync<ReviewView>(
            model.Report.Review is { State: "rejected", RollbackTo: 0 }
                ? model with
                {
                    Left = await LeftAsync(visit, model),
                }
                : model,
            problem?.Status ?? StatusCodes.Status200OK
        );
    }

    /// <summary>A review stores no settings, so its change is known only while it is drafted.</summary>
    private static async Task<IReadOnlyList<KeyChange>> LeftAsync(Visit visit, ReviewModel model)
    {
        try
        {
            var diff = await visit.Configs.DiffAsync(
                new() { Targets = { model.Places } },
                cancellationToken: visit.Aborted
            );
            return [.. diff.Changes.Where(one => one.Review == model.Report.Review.Number)];
        }
        catch (RpcException e)
            when (PageProblem.Of(e).Kind is ProblemKind.NotThere or ProblemKind.NotAllowed or ProblemKind.Refused)
        {
            // The page still links to the drafts, and their page gives the reason.
            return [];
        }
    }

    private static async Task ActAsync(Visit visit)
    {
        var request = new ActOnReviewRequest
        {
            Number = Number(visit),
            Action = visit.Form("step"),
            Author = Authors.Take(visit),
            Comment = visit.Form("comment").ReplaceLineEndings("\n"),
            Plan = visit.Form("seen"),
            Strategy = visit.Form(RolloutsPage.StrategyField),
            Confirm = { PublishForm.Confirmed(visit) },
        };

        if (request.Action is "canary" or "restart")
        {
            // The main button names the strategy for a form that has none.
            request.Strategy = request.Strategy.Length > 0 ? request.Strategy : request.Action;
            request.Action = "publish";
        }

        request.Rollout = RolloutForm.Read(visit, request.Strategy);

        if (request.Action == "publish" && visit.Form("at") is { Length: > 0 } typed)
        {
            // The script adds the instant of a local time. Without it, the field asks for UTC.
            var text = visit.Form("at-utc") is { Length: > 0 } instant ? instant : typed;

            // The server refuses a schedule without a time.
            request.Action = "schedule";
            request.AtUnixMs = DateTimeOffset.TryParse(
                text,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var at
            )
                ? at.ToUnixTimeMilliseconds()
                : 0;
        }

        try
        {
            await RolloutForm.RequireKnownHostsAsync(visit);
            var review = (await visit.Approvals.ActOnReviewAsync(request, cancellationToken: visit.Aborted)).Review;
            await visit.GoTo(
                review.IsRollout ? RolloutsPage.Address(review.Release)
                : review.Release > 0 ? Link.Release(review.Release)
                : Link.Review(review.Number)
            );
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = visit.ProblemOfWrite(e);
            await ShowAsync(
                visit,
                problem.Detail?.Field == "plan" ? problem with { Remedy = "Look at the change below again." } : problem,
                request.Comment
            );
        }
    }
}
