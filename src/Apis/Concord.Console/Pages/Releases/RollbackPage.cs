using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Releases;

/// <param name="Application">Only this application is rolled back. Empty means all.</param>
/// <param name="Of">Only environments that this release touched are rolled back. 0 means all.</param>
public sealed record RollbackModel(UndoRequest Request, string Application, string Environment, long Of)
{
    /// <summary>What would change; null if it is refused.</summary>
    public UndoResponse? Plan { get; init; }

    public PageProblem? Problem { get; init; }

    /// <summary>The visitor has tried to publish it.</summary>
    public bool WasSent { get; init; }

    /// <summary>The keys and lists that the release has changed. Empty for a rollback.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The words of what the plan leaves as it is, or of what alone it would change.</summary>
    public IEnumerable<string> Offered =>
        Choices.Where(word =>
            Problem?.Detail?.Confirm.Contains(word) is true
            || (word == Harms.Secrets ? Plan?.Release.Impact.KeptSecrets : Plan?.Release.Impact.KeptFlags)?.Count > 0
        );

    /// <summary>These words change the plan, so they are chosen before it is shown.</summary>
    public IEnumerable<string> Chosen => Request.Confirm.Intersect(Choices);

    private static string[] Choices => [Harms.Secrets, Harms.Flags];

    public bool IsRevert => Request.Revert > 0;

    public long Number => Math.Max(Request.Revert, Request.ToRelease);

    public string Title => IsRevert ? $"Undo release {Number}" : $"Roll back to release {Number}";

    public string Address =>
        IsRevert
            ? Link.With(Link.Undo(Number), [.. Request.Keys.Select(static key => ("key", key))])
            : Link.Rollback(Number, Application, Environment, Of);

    /// <summary>
    /// A production environment if the rollback changes one, otherwise the environment of the request.
    /// </summary>
    public string Look =>
        Plan?.Release.Reaches.Select(static place => place.Environment).FirstOrDefault(Environments.IsProduction)
        ?? Environment;
}

/// <summary>Shows what a rollback or the undo of one release changes, then carries it out.</summary>
internal static class RollbackPage
{
    /// <summary>The chosen keys are a part of the address, whose length is limited.</summary>
    public const int KeysOffered = 100;

    public static void Map(PageRoutes pages)
    {
        foreach (var (page, isRevert) in ((string, bool)[])[("rollback", false), ("undo", true)])
        {
            pages.Get($"releases/{{number:long}}/{page}", visit => ShowAsync(visit, isRevert));
            pages.Post($"releases/{{number:long}}/{page}", visit => PublishAsync(visit, isRevert));
        }
    }

    /// <summary>An editor cannot take a release back alone, but can request a review of that.</summary>
    public static bool MayAsk(Visit visit, IEnumerable<ConfigurationId> changed) =>
        changed.Any(id =>
            visit.Rights.May(ConfigurationRight.Publish, id.Application, id.Environment)
            || visit.Rights.May(ConfigurationRight.Edit, id.Application, id.Environment)
        );

    private static async Task ShowAsync(Visit visit, bool isRevert)
    {
        var chosen = visit.Http.Request.Query[PublishForm.ConfirmField].OfType<string>();
        await visit.ShowAsync<Rollback>(await PlanAsync(visit, await RequestAsync(visit, isRevert, chosen)));
    }

    private static async Task<UndoRequest> RequestAsync(Visit visit, bool isRevert, IEnumerable<string> confirmed)
    {
        var number = long.Parse(visit.Route("number"), CultureInfo.InvariantCulture);
        var request = new UndoRequest
        {
            Revert = isRevert ? number : 0,
            ToRelease = isRevert ? 0 : number,
            Confirm = { confirmed },
            Keys = { isRevert ? visit.Http.Request.Query["key"].OfType<string>() : [] },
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

    private static async Task<RollbackModel> PlanAsync(Visit visit, UndoRequest request)
    {
        var model = new RollbackModel(request, visit.Query("app"), visit.Query("env"), visit.Number("of"));
        try
        {
            model = model with { Keys = model.IsRevert ? await KeysAsync(visit, request.Revert) : [] };
            return model with { Plan = await UndoAsync(visit, request) };
        }
        catch (RpcException e)
            when (PageProblem.Of(e) is { Kind: ProblemKind.Refused or ProblemKind.NotAllowed } problem)
        {
            return model with { Problem = problem };
        }
    }

    private static async Task<IReadOnlyList<string>> KeysAsync(Visit visit, long release)
    {
        var found = await visit.Configs.GetReleaseAsync(new() { Number = release }, cancellationToken: visit.Aborted);
        string[] keys =
        [
            .. found
                .Changes.Select(static one => Configurations.ChangeRevert.UnitOf(one.Key))
                .Distinct(StringComparer.OrdinalIgnoreCase)
                .Take(KeysOffered + 1),
        ];
        visit.Server.Forget(visit.Http, found);
        return keys;
    }

    private static async Task PublishAsync(Visit visit, bool isRevert)
    {
        var request = await RequestAsync(visit, isRevert, PublishForm.Confirmed(visit));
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
            result = await (
                PublishForm.AsksForReview(visit) ? ReviewAsync(visit, request) : ReleaseAsync(visit, request)
            );
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            await ExplainAsync(visit, request, visit.ProblemOfWrite(e));
            return;
        }

        await visit.GoTo(result);
    }

    private static async Task<string> ReleaseAsync(Visit visit, UndoRequest request) =>
        Link.Release((await UndoAsync(visit, request)).Release.Release);

    /// <summary>A review describes drafts or a rollback. So the keys of a revert are drafted first.</summary>
    private static async Task<string> ReviewAsync(Visit visit, UndoRequest request)
    {
        if (request.Revert == 0)
        {
            return await PublishForm.RequestReviewAsync(visit, request.Targets, request.ToRelease);
        }

        var drafted = (await UndoAsync(visit, new(request) { Draft = true })).Release;
        var keys = drafted.Changes.ToLookup(static one => one.Id, static one => one.Key);
        var selections = keys.Select(static one => one.Key)
            .Union(drafted.TextOnly)
            .Select(id => new Selection
            {
                Target = new()
                {
                    Application = id.Application,
                    Environment = id.Environment,
                    Name = id.Name,
                    Selector = { id.Selector },
                },
                Keys = { keys[id].Append("") },
            });
        var report = await visit.Approvals.RequestReviewAsync(
            new()
            {
                Selections = { selections },
                Author = request.Author,
                Message = request.Message,
                Confirm = { request.Confirm },
            },
            cancellationToken: visit.Aborted
        );
        return Link.Review(report.Review.Number);
    }

    /// <summary>Shows what would change now, and why it was not carried out.</summary>
    private static async Task ExplainAsync(Visit visit, UndoRequest request, PageProblem problem)
    {
        request.DryRun = true;
        request.IfPlan = "";
        request.Confirm.Remove(Harms.LockOut);
        request.Confirm.Remove(Harms.Delete);
        request.Confirm.Remove(Harms.Rejected);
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

    private static async Task<UndoResponse> UndoAsync(Visit visit, UndoRequest request) =>
        await new History.HistoryClient(visit.Api).UndoAsync(request, cancellationToken: visit.Aborted);
}
