using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Documents;

/// <param name="Text">What is in the text field.</param>
/// <param name="Etag">The version that the writer had read. The server merges what others have changed since, or shows
/// it.</param>
public sealed record EditorModel(EnvironmentHead Head, ConfigurationId Id, Format Format, string Text, string Etag)
{
    /// <summary>The version of a document that does not exist.</summary>
    public const string Missing = "nothing";

    public PageProblem? Problem { get; init; }

    /// <summary>Keys that two people changed to different values. The writer chooses.</summary>
    public IReadOnlyList<ErrorDetail.Types.Collision> Collisions { get; init; } = [];

    /// <summary>The other person's text, where the two texts cannot be merged, or were merged by keys only.</summary>
    public string? Theirs { get; init; }

    /// <summary>Set after saving: what the writer should know.</summary>
    public IReadOnlyList<string>? Notes { get; init; }

    /// <summary>A draft removes the document, and the text is what is still published.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>The draft that the text comes from, when the editor is opened.</summary>
    public Draft? Continued { get; init; }

    /// <summary>Nobody has written the document yet, or it was removed.</summary>
    public bool IsNew => Etag == Missing;
}

/// <param name="Problem">Why saving would be refused.</param>
/// <param name="Notes">What the writer should know.</param>
public sealed record CheckedModel(PageProblem? Problem, IReadOnlyList<string> Notes);

/// <summary>A whole document in a text field. Saving makes a draft and stays on the page.</summary>
internal static class EditorPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/documents/{name}/edit", ShowAsync);
        pages.Post("apps/{app}/{env}/documents/{name}/edit", SaveAsync);
        pages.Post("apps/{app}/{env}/documents/{name}/check", CheckAsync);
    }

    private static async Task ShowAsync(Visit visit)
    {
        var id = DocumentIds.Of(visit);
        var found = await FindAsync(visit, id);
        var document = (await RenewAsync(visit, id, found, dryRun: true))?.Document ?? Written(found);
        await visit.ShowAsync<Editor>(
            new EditorModel(
                await EnvironmentHead.ReadAsync(visit, mayBeMissing: true),
                id,
                document?.Format ?? Format.Yaml,
                document?.Content ?? "",
                found.Etag
            )
            {
                IsRemoved = found.Draft?.Removes is true,
                Continued = found.Draft,
            }
        );
    }

    private static async Task SaveAsync(Visit visit)
    {
        var id = DocumentIds.Of(visit);
        var text = LineEnds.Take(visit, "text");
        var model = new EditorModel(
            await EnvironmentHead.ReadAsync(visit, mayBeMissing: true),
            id,
            Formats.Parse(visit.Form("format")),
            text,
            visit.Form("etag")
        );
        var request = new PutDraftRequest
        {
            Id = id,
            Document = new() { Format = model.Format, Content = text },
            Author = Authors.Take(visit),
            IfMatch = model.Etag,
            Secret = { SecretFields.Keys(visit) },
        };
        try
        {
            await CollisionChoices.TakeAsync(visit, request);
            var present = await FindAsync(visit, id);
            if (present.Etag == model.Etag && IsBehind(present))
            {
                // The page has shown the renewed draft, so the text must be compared with that. A text that would be
                // refused leaves the draft as it is.
                await visit.Configs.PutDraftAsync(new(request) { DryRun = true }, cancellationToken: visit.Aborted);
                request.IfMatch = (await RenewAsync(visit, id, present, dryRun: false))?.Etag ?? request.IfMatch;
            }

            var draft = await visit.Configs.PutDraftAsync(request, cancellationToken: visit.Aborted);

            // A merge keeps the comments of only one text. This is the writer's last chance to see the other text.
            var theirs = present.Etag == model.Etag ? null : Written(present)?.Content;
            await visit.ShowAsync<Editor>(
                model with
                {
                    Head = await HeadAfterSavingAsync(visit, model.Head),
                    // After a merge, the draft may have the other person's format, or remove the document.
                    Format = draft.Document?.Format ?? model.Format,
                    Text = draft.Document?.Content ?? text,
                    IsRemoved = draft.Removes,
                    Etag = draft.Etag,
                    Notes = draft.Notes,
                    Theirs = theirs == draft.Document?.Content ? null : theirs,
                }
            );
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = PageProblem.Of(e);
            await visit.ShowAsync<Editor>(await ExplainAsync(visit, model with { Problem = problem }), problem.Status);
        }
    }

    /// <summary>Something was published after the draft was begun, such as a rollback.</summary>
    private static bool IsBehind(GetConfigurationResponse found) =>
        found is { Draft.Document: not null, Published: not null }
        && found.Draft.BaseRelease != found.Published.Release;

    /// <summary>
    /// The server puts the changes of such a draft on the present release when the draft is saved again. Null if there
    /// is nothing to do, or if only the writer can merge the two.
    /// </summary>
    private static async Task<Draft?> RenewAsync(
        Visit visit,
        ConfigurationId id,
        GetConfigurationResponse found,
        bool dryRun
    )
    {
        if (!IsBehind(found))
        {
            return null;
        }

        var request = new PutDraftRequest
        {
            Id = id,
            Document = found.Draft.Document,
            Author = Authors.Of(visit),
            IfMatch = found.Etag,
            DryRun = dryRun,
        };
        try
        {
            return await visit.Configs.PutDraftAsync(request, cancellationToken: visit.Aborted);
        }
        catch (RpcException e) when (PageProblem.Of(e).Kind is ProblemKind.Refused or ProblemKind.NotAllowed)
        {
            return null;
        }
    }

    /// <summary>The draft is saved already, so a refusal of this read must not say that nothing was saved.</summary>
    private static async Task<EnvironmentHead> HeadAfterSavingAsync(Visit visit, EnvironmentHead before)
    {
        try
        {
            return await EnvironmentHead.ReadAsync(visit);
        }
        catch (RpcException)
        {
            return before;
        }
    }

    /// <summary>The script asks this while somebody types. It answers what saving would say, and saves
    /// nothing.</summary>
    private static async Task CheckAsync(Visit visit)
    {
        var document = new Document
        {
            Format = Formats.Parse(visit.Form("format")),
            Content = LineEnds.Take(visit, "text"),
        };
        try
        {
            // This is about the text alone. Changes by others are checked when the text is saved.
            var draft = await visit.Configs.PutDraftAsync(
                new()
                {
                    Id = DocumentIds.Of(visit),
                    Document = document,
                    IfMatch = "*",
                    DryRun = true,
                },
                cancellationToken: visit.Aborted
            );
            await visit.ShowAsync<Checked>(new CheckedModel(null, draft.Notes));
        }
        catch (RpcException e) when (PageProblem.Of(e) is { Kind: ProblemKind.Refused } problem)
        {
            await visit.ShowAsync<Checked>(new CheckedModel(problem, []));
        }
    }

    private static async Task<EditorModel> ExplainAsync(Visit visit, EditorModel model)
    {
        if (model.Problem!.Detail is not { Code: "conflict" } detail)
        {
            return model;
        }

        // A choice between two whole texts would drop every change of one person, and its row shows none of them.
        if (detail.Collisions is not ([] or [{ Key: "", HasTheirs: true, HasYours: true }]))
        {
            return model with { Collisions = detail.Collisions };
        }

        // The server cannot merge the texts, or no longer has the one that was read. The writer sees both texts and
        // saves again.
        var found = await FindAsync(visit, model.Id);
        return model with { Theirs = Written(found)?.Content ?? "", Etag = found.Etag };
    }

    private static async Task<GetConfigurationResponse> FindAsync(Visit visit, ConfigurationId id)
    {
        try
        {
            return await visit.Configs.GetConfigurationAsync(new() { Id = id }, cancellationToken: visit.Aborted);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return new() { Etag = EditorModel.Missing };
        }
    }

    /// <summary>
    /// The newest text. A draft that removes the document has none; editing then starts from the published text.
    /// </summary>
    private static Document? Written(GetConfigurationResponse found) =>
        found.Draft?.Document ?? found.Published?.Document;
}
