using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Documents;

/// <summary>The fields of the form; empty at first.</summary>
/// <param name="AsDocument">A whole document is pasted instead of a first key.</param>
public sealed record NewModel(
    bool AsDocument,
    string Application,
    string Environment,
    string Name,
    string For,
    string Key,
    string Value,
    Format Format,
    string Text
)
{
    public PageProblem? Problem { get; init; }

    /// <summary>What the key is now, if it turned out to exist.</summary>
    public PresentKey? Present { get; init; }
}

/// <summary>Makes the first key of an application, or takes a document that somebody already has.</summary>
internal static class NewPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("new", static visit =>
            visit.ShowAsync<New>(
                new NewModel(
                    visit.Query("with") == "document",
                    visit.Query("app"),
                    visit.Query("env"),
                    "",
                    "",
                    "",
                    "",
                    Format.Yaml,
                    ""
                )
            )
        );
        pages.Post("new", CreateAsync);
    }

    private static async Task CreateAsync(Visit visit)
    {
        var model = new NewModel(
            visit.Form("with") == "document",
            visit.Form("app").Trim(),
            visit.Form("env").Trim(),
            visit.Form("name").Trim(),
            visit.Form("for").Trim(),
            visit.Form("key").Trim(),
            LineEnds.Take(visit, "value"),
            Formats.Parse(visit.Form("format")),
            LineEnds.Take(visit, "text")
        );
        PageProblem? problem = null;
        try
        {
            if (await SaveAsync(visit, model) is { } draft)
            {
                await KeyPage.GoOnAsync(visit, draft);
                return;
            }
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            problem = PageProblem.Of(e);
        }

        await visit.ShowAsync<New>(
            model with
            {
                Value = SecretFields.Returned(visit, model.Value),
                Problem = problem,
                Present = problem is null ? await PresentKey.ReadAsync(visit, Id(model), model.Key) : null,
            },
            problem?.Status ?? StatusCodes.Status409Conflict
        );
    }

    /// <summary>Null if the key exists already, with a value that the writer has not seen.</summary>
    private static async Task<Draft?> SaveAsync(Visit visit, NewModel model)
    {
        var (id, author) = (Id(model), Authors.Take(visit));
        if (!model.AsDocument)
        {
            var key = new EditDraftRequest
            {
                Id = id,
                Set = { { model.Key, model.Value } },
                Author = author,
                IfMatch = visit.Form("etag"),
            };
            return await PresentKey.SaveAsync(visit, key);
        }

        var document = new PutDraftRequest
        {
            Id = id,
            Document = new() { Format = model.Format, Content = model.Text },
            Author = author,
            IfMatch = EditorModel.Missing,
            Secret = { SecretFields.Keys(visit) },
        };
        return await visit.Configs.PutDraftAsync(document, cancellationToken: visit.Aborted);
    }

    private static ConfigurationId Id(NewModel model) =>
        DocumentIds.Of(
            model.Application,
            model.Environment,
            model.Name.Length > 0 ? model.Name : "application",
            model.For
        );
}
