using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Documents;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Applications;

public enum ScopeAction
{
    Clone,
    Delete,
    Restore,
}

/// <param name="Environment">Empty for the whole application.</param>
/// <param name="Copy">The name of the clone.</param>
public sealed record ScopeModel(ScopeAction Action, ApplicationHead Head, string Environment, string Copy = "")
{
    public PageProblem? Problem { get; init; }
}

/// <summary>Clones, deletes or restores an application or an environment. Each of them only saves drafts.</summary>
internal static class ScopePage
{
    public static void Map(PageRoutes pages)
    {
        foreach (var action in Enum.GetValues<ScopeAction>())
        {
            var place = action.ToString().ToLowerInvariant();
            pages.Get(place, async visit => await visit.ShowAsync<ScopeForm>(await ReadAsync(visit, action)));
            pages.Post(place, async visit => await SaveAsync(visit, await ReadAsync(visit, action)));
        }
    }

    private static async Task<ScopeModel> ReadAsync(Visit visit, ScopeAction action) =>
        new(action, await ApplicationHead.ReadAsync(visit, visit.Query("app")), visit.Query("env"));

    private static async Task SaveAsync(Visit visit, ScopeModel model)
    {
        model = model with { Environment = visit.Form("env"), Copy = visit.Form("copy").Trim() };
        try
        {
            var result = await DraftAsync(visit, model);
            var next = result.Drafts.DistinctBy(static id => id.Environment).ToList() switch
            {
                [] => "apps",
                [var only] => $"{Link.Environment(only.Application, only.Environment)}/changes",
                [var first, ..] => Link.Scope("drafts", first.Application),
            };
            var notes = DraftedNotes.Of(result).ToList();
            await (notes.Count == 0 ? visit.GoTo(next) : visit.ShowAsync<Saved>(new SavedModel(next, notes)));
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = visit.ProblemOfWrite(e);
            await visit.ShowAsync<ScopeForm>(model with { Problem = problem }, problem.Status);
        }
    }

    private static AsyncUnaryCall<DraftedSettings> DraftAsync(Visit visit, ScopeModel model)
    {
        var scope = new ScopeId { Application = model.Head.Name, Environment = model.Environment };
        var copy =
            scope.Environment.Length == 0
                ? new ScopeId { Application = model.Copy }
                : new ScopeId(scope) { Environment = model.Copy };
        var request = new ChangeScopeRequest
        {
            Scope = scope,
            Author = Authors.Take(visit),
            Force = visit.Form("force") == "yes",
        };
        return model.Action switch
        {
            ScopeAction.Delete => visit.Environments.DeleteScopeAsync(request, cancellationToken: visit.Aborted),
            ScopeAction.Restore => visit.Environments.RestoreScopeAsync(request, cancellationToken: visit.Aborted),
            _ => visit.Environments.CloneScopeAsync(
                new()
                {
                    From = scope,
                    To = copy,
                    Author = request.Author,
                    Confirm = { PublishForm.Confirmed(visit) },
                },
                cancellationToken: visit.Aborted
            ),
        };
    }
}
