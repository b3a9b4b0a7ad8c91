using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Configurations;

public sealed record ChangesModel(EnvironmentHead Head, PendingRelease Pending, DraftPicks Picks)
{
    /// <summary>Why the last form was refused, or else why publishing would be.</summary>
    public PageProblem? Problem { get; init; } = Pending.Problem;

    /// <summary>
    /// The documents to show. The changes are read after the head, so they may belong to a draft that the head does not
    /// have.
    /// </summary>
    public IEnumerable<ConfigurationId> Drafts =>
        Head
            .Configurations.Where(static one => one.HasDraft)
            .Select(static one => one.Id)
            .Union(Picks.Drafted.Select(static change => change.Id))
            .Union(Pending.TextOnly);

    /// <summary>The drafts are not those that the visitor wanted to publish.</summary>
    public bool HasMoved { get; init; }

    /// <summary>The documents in which no key changes, also if the release leaves them out.</summary>
    public IReadOnlyList<ConfigurationId> TextOnly { get; init; } = [];

    /// <summary>The visitor has tried to publish.</summary>
    public bool WasSent { get; init; }

    /// <summary>The visitor has tried to publish other keys than those of the preview.</summary>
    public bool IsNewSelection { get; init; }
}

/// <summary>What publishing the drafts changes, which instances it reaches, and the button for it.</summary>
internal static class ChangesPage
{
    /// <summary>The field that an error names if the changes are not those that were shown.</summary>
    public const string PlanField = "if_plan";

    public static void Map(PageRoutes pages)
    {
        // A revert may have taken the only draft of a new environment.
        pages.Get("apps/{app}/{env}/changes", static async visit =>
            await visit.ShowAsync<Changes>(await ReadAsync(visit, mayBeMissing: visit.Query("after") == "revert"))
        );
        pages.Post("apps/{app}/{env}/changes", PublishAsync);
        pages.Post("apps/{app}/{env}/revert", RevertAsync);
    }

    private static async Task<ChangesModel> ReadAsync(Visit visit, bool mayBeMissing = false)
    {
        var head = await EnvironmentHead.ReadAsync(visit, mayBeMissing);
        var diff = head.Drafts == 0 ? new() : await DiffAsync(visit);
        var picks = DraftPicks.Of(visit, diff.Changes);
        if (!DraftPicks.IsSent(visit) && picks.Selections is not null)
        {
            // A ticked box names its key, so none is preset for the drafts of others.
            var plain = (await PendingRelease.ReadAsync(visit, Targets(visit))).Plan;
            picks = plain?.Impact.Unconfirmed.Contains(Harms.Others) is false
                ? picks with
                {
                    Picked = [.. picks.Picked.IntersectBy(plain.Changes.Select(KeyOf), KeyOf)],
                }
                : picks with
                {
                    Picked = plain is null ? picks.Picked : [],
                };
        }

        var pending = await PendingRelease.ReadAsync(visit, head.Drafts == 0 ? [] : Targets(visit), picks.Selections);
        return pending.Plan is { } plan
            ? new(head, pending, picks.With(plan)) { TextOnly = diff.TextOnly }
            : new(head, pending, picks) { TextOnly = diff.TextOnly };
    }

    private static (ConfigurationId, string) KeyOf(KeyChange change) => (change.Id, change.Key);

    private static Task<DiffResponse> DiffAsync(Visit visit) =>
        visit.Configs.DiffAsync(new() { Targets = { Targets(visit) } }, cancellationToken: visit.Aborted).ResponseAsync;

    private static async Task RevertAsync(Visit visit)
    {
        try
        {
            await ChangeRevert.RunAsync(visit);
            await visit.GoTo($"{Link.Environment(visit.Route("app"), visit.Route("env"))}/changes?after=revert");
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = visit.ProblemOfWrite(e);
            var present = await ReadAsync(visit, mayBeMissing: true);
            await visit.ShowAsync<Changes>(present with { Problem = problem }, problem.Status);
        }
    }

    private static async Task PublishAsync(Visit visit)
    {
        if (visit.Form("way") == "preview" || DraftPicks.HaveChanged(visit))
        {
            await visit.ShowAsync<Changes>(
                await ReadAsync(visit, mayBeMissing: true) with
                {
                    IsNewSelection = visit.Form("way") != "preview",
                }
            );
            return;
        }

        string result;
        try
        {
            var selections = DraftPicks.IsSent(visit)
                ? DraftPicks.Of(visit, (await DiffAsync(visit)).Changes).Selections
                : null;
            result = await PendingRelease.PublishAsync(visit, Targets(visit), selections);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = visit.ProblemOfWrite(e);
            var present = await ReadAsync(visit, mayBeMissing: true) with { WasSent = true };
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

    private static Target[] Targets(Visit visit) =>
        [new() { Application = visit.Route("app"), Environment = visit.Route("env") }];
}
