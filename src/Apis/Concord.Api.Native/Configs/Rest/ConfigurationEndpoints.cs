using Concord.Api.Native.Rest;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>Configurations as they are written, and their drafts.</summary>
internal static class ConfigurationEndpoints
{
    private const string MatchDescription =
        "With If-Match, changes that others made since the read are merged key by key; "
        + "those that collide are refused with 412 and both sides.";

    public static void Map(RouteGroupBuilder app)
    {
        app.MapGet("/configurations", ListAsync)
            .WithName("ListConfigurations")
            .WithTags("Configurations")
            .WithSummary("The configurations of an application in an environment, with their overlays");
        app.MapGet("/configurations/{name}", GetAsync)
            .WithName("GetConfiguration")
            .WithTags("Configurations")
            .WithSummary("One configuration as written: what is published (or was after a release), and the draft")
            .WithDescription(
                "The ETag covers both. "
                    + "Send it as If-Match with your edit, so that you do not overwrite changes by others."
            );
        app.MapDelete("/configurations/{name}", RemoveAsync)
            .WithName("RemoveConfiguration")
            .WithTags("Drafts")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .ProducesProblem(StatusCodes.Status412PreconditionFailed)
            .WithSummary("Makes a draft that removes the configuration when it is published");
        app.MapPut("/configurations/{name}/draft", PutAsync)
            .WithName("PutDraft")
            .WithTags("Drafts")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .ProducesProblem(StatusCodes.Status412PreconditionFailed)
            .WithSummary("Replaces the draft's document with the unchanged body")
            .ProducesProblem(StatusCodes.Status415UnsupportedMediaType)
            .WithDescription(
                $"The format is ?format= ({ConfigFormats.Words}) or the content type, whose charset is used too. "
                    + $"?references=keep leaves '${{…}}' as it is, for the program that reads the document; "
                    + $"fill puts the values of keys there. {MatchDescription}"
            )
            .Accepts<string>(
                "application/json",
                "application/yaml",
                "text/x-java-properties",
                "application/toml",
                "application/xml",
                "text/plain",
                RestDescription.AnyType
            );
        app.MapPatch("/configurations/{name}/draft", EditAsync)
            .WithName("EditDraft")
            .WithTags("Drafts")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .ProducesProblem(StatusCodes.Status412PreconditionFailed)
            .WithSummary("Sets and removes single keys; comments and order stay")
            .WithDescription(MatchDescription)
            .Accepts<DraftEdit>("application/json", RestDescription.AnyType);
        app.MapDelete("/configurations/{name}/draft", DiscardAsync)
            .WithName("DiscardDraft")
            .WithTags("Drafts")
            .WithMetadata(ConfigsRest.Edit)
            .ProducesWriteProblems()
            .ProducesProblem(StatusCodes.Status412PreconditionFailed)
            .WithSummary("Drops the draft");
    }

    private static async Task<Ok<ConfigurationList>> ListAsync(
        string app,
        string env,
        int? limit,
        string? after,
        ConfigAccess access,
        HttpContext http,
        CancellationToken cancellation
    )
    {
        var (entries, next) = await access
            .Reader(http)
            .ListConfigurationsAsync(
                ConfigNames.Application(app, "app"),
                ConfigNames.Environment(env, "env"),
                Page.From(limit ?? 0, after ?? ""),
                cancellation
            );
        return TypedResults.Ok(
            new ConfigurationList(entries.Select(ConfigurationListItem.Of).ToList(), next.Length == 0 ? null : next)
        );
    }

    private static async Task<Ok<ConfigurationBody>> GetAsync(
        string app,
        string env,
        string name,
        string? selector,
        long? release,
        ConfigAccess access,
        HttpContext http,
        CancellationToken cancellation
    )
    {
        var path = ConfigRequests.Path(app, env, name, selector);
        var (number, document, draft, mark) = await access
            .Reader(http)
            .GetDocumentAsync(path, release ?? 0, cancellation);
        Tag(http, mark);
        return TypedResults.Ok(
            new ConfigurationBody(
                ConfigurationName.Of(path),
                number,
                DocumentBody.Of(document),
                draft is null ? null : DraftBody.Of(draft)
            )
        );
    }

    private static async Task<Ok<DraftBody>> RemoveAsync(
        string app,
        string env,
        string name,
        string? selector,
        string? author,
        ConfigAccess access,
        HttpRequest request,
        CancellationToken cancellation
    ) =>
        Answer(
            request,
            await access
                .Drafts(request.HttpContext)
                .PutAsync(
                    ConfigRequests.Path(app, env, name, selector),
                    null,
                    RestRequests.Author(request, author),
                    cancellation,
                    ConfigRequests.Match(request)
                )
        );

    private static async Task<Ok<DraftBody>> PutAsync(
        string app,
        string env,
        string name,
        string? selector,
        string? format,
        string? references,
        [FromQuery] string[]? secret,
        string? author,
        ConfigAccess access,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var path = ConfigRequests.Path(app, env, name, selector);
        var document = await ConfigRequests.DocumentAsync(request, format, references, cancellation);
        var draft = await access
            .Drafts(request.HttpContext)
            .PutAsync(
                path,
                document,
                RestRequests.Author(request, author),
                cancellation,
                ConfigRequests.Match(request),
                marks: new(secret ?? [], [])
            );
        return Answer(request, draft);
    }

    private static async Task<Ok<DraftBody>> EditAsync(
        string app,
        string env,
        string name,
        string? selector,
        ConfigAccess access,
        HttpRequest request,
        CancellationToken cancellation
    )
    {
        var path = ConfigRequests.Path(app, env, name, selector);
        var edit = await RestRequests.JsonAsync(request, RestJson.Default.DraftEdit, cancellation);
        ConfigFormat? format = edit.Format is { Length: > 0 } word ? ConfigFormats.Parse(word, "format") : null;
        var (texts, types) = edit.Values();
        return Answer(
            request,
            await access
                .Drafts(request.HttpContext)
                .EditAsync(
                    path,
                    texts,
                    JsonBody.NotNull(edit.Remove, "remove"),
                    format,
                    RestRequests.Author(request, edit.Author),
                    cancellation,
                    ConfigRequests.Match(request),
                    edit.KeepLists,
                    new(JsonBody.NotNull(edit.Secret, "secret"), JsonBody.NotNull(edit.Plain, "plain")),
                    types
                )
        );
    }

    private static async Task<Ok<DiscardBody>> DiscardAsync(
        string app,
        string env,
        string name,
        string? selector,
        ConfigAccess access,
        HttpRequest request,
        CancellationToken cancellation
    ) =>
        TypedResults.Ok(
            new DiscardBody(
                await access
                    .Drafts(request.HttpContext)
                    .DiscardAsync(
                        ConfigRequests.Path(app, env, name, selector),
                        cancellation,
                        ConfigRequests.Match(request)
                    )
            )
        );

    private static Ok<DraftBody> Answer(HttpRequest request, StoredDraft draft)
    {
        Tag(request.HttpContext, draft.Mark);
        return TypedResults.Ok(DraftBody.Of(draft));
    }

    private static void Tag(HttpContext http, ConfigETag mark) => http.Response.Headers.ETag = $"\"{mark}\"";
}
