using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Documents;

/// <param name="Release">The release whose text is shown; 0 for the newest.</param>
/// <param name="IsDraft">The draft's text is shown.</param>
public sealed record DocumentModel(
    EnvironmentHead Head,
    ConfigurationId Id,
    GetConfigurationResponse Found,
    long Release,
    bool IsDraft
)
{
    public Document? Text => IsDraft ? Found.Draft?.Document : Found.Published?.Document;

    /// <summary>Why the document was not removed.</summary>
    public PageProblem? Problem { get; init; }

    /// <summary>Why it has not got the name that the visitor entered.</summary>
    public PageProblem? NameProblem { get; init; }
}

/// <summary>Shows a document as it was written.</summary>
internal static class DocumentPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/documents/{name}", ShowAsync);
        pages.Get("apps/{app}/{env}/documents/{name}/discard", static async visit =>
            await visit.ShowAsync<Discard>(await ReadDiscardAsync(visit))
        );
        pages.Post("apps/{app}/{env}/documents/{name}/discard", DiscardAsync);
        pages.Post("apps/{app}/{env}/documents/{name}", WithdrawAsync);
        pages.Post("apps/{app}/{env}/documents/{name}/foreign-name", NameAsync);
    }

    private static async Task ShowAsync(Visit visit) => await visit.ShowAsync<DocumentView>(await ReadAsync(visit));

    private static async Task NameAsync(Visit visit)
    {
        try
        {
            var list = await ForeignNameDraft.AddAsync(
                visit,
                DocumentIds.Of(visit),
                visit.Form("system"),
                visit.Form("foreign").Trim()
            );
            await visit.GoTo($"{Link.Environment(list.Application, list.Environment)}/changes");
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated && PageProblem.Of(e) is var problem)
        {
            await visit.ShowAsync<DocumentView>(await ReadAsync(visit) with { NameProblem = problem }, problem.Status);
        }
    }

    private static async Task<DocumentModel> ReadAsync(Visit visit)
    {
        var (id, release) = (DocumentIds.Of(visit), visit.Number("release"));
        var found = await visit.Configs.GetConfigurationAsync(
            new() { Id = id, Release = release },
            cancellationToken: visit.Aborted
        );
        var isDraft = found.Draft is not null && (found.Published is null || visit.Query("show") == "draft");
        return new(await EnvironmentHead.ReadAsync(visit), id, found, release, isDraft);
    }

    private static async Task<DiscardModel> ReadDiscardAsync(Visit visit)
    {
        var id = DocumentIds.Of(visit);
        var found = await visit.Configs.GetConfigurationAsync(new() { Id = id }, cancellationToken: visit.Aborted);
        var target = DocumentIds.TargetOf(id);
        var lost = found.Draft is null
            ? new()
            : await visit.Configs.DiffAsync(new() { Targets = { target } }, cancellationToken: visit.Aborted);
        return new(await EnvironmentHead.ReadAsync(visit), id, found, lost);
    }

    private static async Task DiscardAsync(Visit visit)
    {
        var id = DocumentIds.Of(visit);
        try
        {
            await visit.Configs.DiscardDraftAsync(
                new() { Id = id, IfMatch = visit.Form("etag") },
                cancellationToken: visit.Aborted
            );
        }
        catch (RpcException e) when (PageProblem.Of(e) is { Detail.Code: "conflict" } moved)
        {
            await visit.ShowAsync<Discard>(await ReadDiscardAsync(visit) with { HasMoved = true }, moved.Status);
            return;
        }

        await visit.GoTo(await ChangesOrAllAsync(visit, id));
    }

    /// <summary>
    /// An application that was never published disappears when its only draft is discarded. The
    /// draft is gone already, so a refusal of this read must not say that nothing was saved.
    /// </summary>
    private static async Task<string> ChangesOrAllAsync(Visit visit, ConfigurationId id)
    {
        try
        {
            await EnvironmentHead.ReadAsync(visit);
            return $"{Link.Environment(id.Application, id.Environment)}/changes";
        }
        catch (RpcException)
        {
            return Areas.Applications.Place;
        }
    }

    /// <summary>
    /// Makes a draft that removes the document. Instances keep its values until the draft is published.
    /// </summary>
    private static async Task WithdrawAsync(Visit visit)
    {
        var id = DocumentIds.Of(visit);
        try
        {
            await visit.Configs.PutDraftAsync(
                new()
                {
                    Id = id,
                    Author = Authors.Take(visit),
                    IfMatch = visit.Form("etag"),
                },
                cancellationToken: visit.Aborted
            );
        }
        catch (RpcException e) when (PageProblem.Of(e) is { Detail.Code: "conflict" } moved)
        {
            await visit.ShowAsync<DocumentView>(await ReadAsync(visit) with { Problem = moved }, moved.Status);
            return;
        }

        await visit.GoTo($"{Link.Environment(id.Application, id.Environment)}/changes");
    }
}

/// <param name="Lost">What the draft would have changed.</param>
public sealed record DiscardModel(
    EnvironmentHead Head,
    ConfigurationId Id,
    GetConfigurationResponse Found,
    DiffResponse Lost
)
{
    /// <summary>Nothing was discarded, because somebody has changed the draft.</summary>
    public bool HasMoved { get; init; }
}
