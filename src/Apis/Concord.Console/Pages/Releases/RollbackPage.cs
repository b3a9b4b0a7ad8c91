using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Releases;

/// <param name="Application">Only this application is rolled back. Empty means all.</param>
/// <param name="Of">Only environments that this release touched are rolled back. 0 means all.</param>
/// <param name="Plan">What the rollback would change; null if it is refused.</param>
public sealed record RollbackModel(
    long To,
    string Application,
    string Environment,
    long Of,
    PublishResponse? Plan,
    PageProblem? Problem,
    string Message
)
{
    /// <summary>An undo names the release that is undone, not the one before it.</summary>
    public string Title => Of == To + 1 && Later.Count == 0 ? $"Undo release {Of}" : $"Roll back to release {To}";

    /// <summary>The newest of the other releases that an undo would revert too.</summary>
    public IReadOnlyList<Release> Later { get; init; } = [];

    /// <summary>
    /// A production environment if the rollback changes one, otherwise the environment of the request.
    /// </summary>
    public string Look =>
        Plan?.Reaches.Select(static place => place.Environment).FirstOrDefault(Environments.IsProduction)
        ?? Environment;

    /// <summary>Null if the visitor can neither publish this nor request a review.</summary>
    public PolicyRequirements? Requirements { get; init; }

    /// <summary>The visitor has tried to roll back.</summary>
    public bool WasSent { get; init; }
}

/// <summary>Shows what a rollback changes, then carries it out.</summary>
internal static class RollbackPage
{
    /// <summary>Enough to warn. The changes below show the rest.</summary>
    private const int LaterShown = 5;

    public static void Map(PageRoutes pages)
    {
        pages.Get("releases/{number:long}/rollback", static async visit =>
            await visit.ShowAsync<Rollback>(await PlanAsync(visit, await RequestAsync(visit)))
        );
        pages.Post("releases/{number:long}/rollback", RollBackAsync);
    }

    private static async Task<RollbackRequest> RequestAsync(Visit visit)
    {
        var request = new RollbackRequest
        {
            ToRelease = long.Parse(visit.Route("number"), CultureInfo.InvariantCulture),
            DryRun = true,
            WithPreview = true,
        };
        if (visit.Query("app").Length > 0)
        {
            request.Targets.Add(new Target { Application = visit.Query("app"), Environment = visit.Query("env") });
        }
        else if (visit.Number("of") is > 0 and var release)
        {
            var found = await visit.Configs.GetReleaseAsync(
                new() { Number = release },
                cancellationToken: visit.Aborted
            );
            request.Targets.Add(
                found
                    .Release.Items.Select(static item => (item.Id.Application, item.Id.Environment))
                    .Distinct()
                    .Select(static place => new Target
                    {
                        Application = place.Application,
                        Environment = place.Environment,
                    })
            );
        }

        return request;
    }

    private static async Task<RollbackModel> PlanAsync(Visit visit, RollbackRequest request)
    {
        var model = new RollbackModel(
            request.ToRelease,
            visit.Query("app"),
            visit.Query("env"),
            visit.Number("of"),
            null,
            null,
            request.Message
        );
        try
        {
            // The plan comes first, so that it contains no release that is not named.
            var plan = await visit.Configs.RollbackAsync(request, cancellationToken: visit.Aborted);
            return model with
            {
                Plan = plan,
                Requirements = await PublishForm.RequirementsAsync(visit, request.Targets, request.ToRelease),
                Later = model.Of == model.To + 1 ? await LaterAsync(visit, request) : [],
            };
        }
        catch (RpcException e)
            when (PageProblem.Of(e) is { Kind: ProblemKind.Refused or ProblemKind.NotAllowed } problem)
        {
            return model with { Problem = problem };
        }
    }

    /// <summary>The releases that have changed the targets after the one that is undone, newest first.</summary>
    private static async Task<IReadOnlyList<Release>> LaterAsync(Visit visit, RollbackRequest request)
    {
        var undone = request.ToRelease + 1;
        var places = request.Targets.Select(static one => (one.Application, one.Environment)).ToHashSet();
        var (later, asked) = (new List<Release>(), new ListReleasesRequest());
        do
        {
            var found = await visit.Configs.ListReleasesAsync(asked, cancellationToken: visit.Aborted);
            var known = later.Count;
            later.AddRange(
                found.Releases.Where(one =>
                    one.Number > undone
                    && one.Items.Any(item => places.Contains((item.Id.Application, item.Id.Environment)))
                )
            );
            if (later.Count == known)
            {
                // Otherwise a long history would leave no room for the page.
                visit.Server.Forget(visit.Http, found);
            }

            asked.Before = found is { More: true, Releases: [.., var oldest] } ? oldest.Number : 0;
        } while (asked.Before > undone && later.Count < LaterShown);

        return [.. later.Take(LaterShown)];
    }

    private static async Task RollBackAsync(Visit visit)
    {
        var request = await RequestAsync(visit);
        request.Message = visit.Form("message");
        request.Author = Authors.Take(visit);
        request.DryRun = false;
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
                ? await PublishForm.RequestReviewAsync(visit, request.Targets, request.ToRelease)
                : Link.Release((await visit.Configs.RollbackAsync(request, cancellationToken: visit.Aborted)).Release);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            await ExplainAsync(visit, request, visit.ProblemOfWrite(e));
            return;
        }

        await visit.GoTo(result);
    }

    /// <summary>Shows what the rollback would change now, and why it was not carried out.</summary>
    private static async Task ExplainAsync(Visit visit, RollbackRequest request, PageProblem problem)
    {
        request.DryRun = true;
        request.IfPlan = "";
        var hasMoved = problem.Detail?.Field == Configurations.ChangesPage.PlanField;
        var model = await PlanAsync(visit, request) with { WasSent = true };
        await visit.ShowAsync<Rollback>(
            model with
            {
                Problem = hasMoved
                    ? new(
                        ProblemKind.Refused,
                        "Somebody has published since you opened the page.",
                        "The changes below are up to date. Review them and try again."
                    )
                    : problem,
            },
            hasMoved ? StatusCodes.Status409Conflict : problem.Status
        );
    }
}
