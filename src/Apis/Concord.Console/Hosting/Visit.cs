using System.Security.Claims;
using System.Security.Cryptography;
using Concord.Protocol.V1;
using Concord.WebConsole.Identity;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// One request for a page: what it asks for, who asks, and the API with that person's rights. A handler ends with one
/// of <see cref="ShowAsync"/> and <see cref="GoTo"/>.
/// </summary>
public sealed class Visit
{
    /// <summary>The hidden field of every form.</summary>
    public const string TokenField = "_form";

    /// <summary>Each word is searched in every row. The search of the API has the same limit.</summary>
    private const int FilterWordsMax = 16;

    /// <inheritdoc cref="FilterWordsMax"/>
    private const int FilterCharactersMax = 512;

    /// <summary>The web server accepts no longer address.</summary>
    private const int PlaceCharactersMax = 8 * 1024;

    private readonly ConsoleHost _host;
    private readonly string? _session;
    private string? _token;
    private Openable? _openable;
    private long _renderingBytes;
    private RpcException? _refusal;

    internal Visit(ConsoleHost host, HttpContext http, Visitor visitor, string? session)
    {
        (_host, Http, Visitor, _session) = (host, http, visitor, session);
        Place = Places.Of(http.Request.Path);
        http.User = new(
            visitor.User is { } user
                ? new ClaimsIdentity([new(ClaimTypes.Name, user)], "concord")
                : new ClaimsIdentity()
        );
    }

    public HttpContext Http { get; }

    public Visitor Visitor { get; }

    public CancellationToken Aborted => Http.RequestAborted;

    /// <summary>This page relative to the console's root, with its query: <c>apps/orders/prod?q=price</c>.</summary>
    public string Here => Place.Text + Http.Request.QueryString;

    /// <summary>This page with all changes in full. It is made once for thousands of rows.</summary>
    internal string HereInFull => field ??= Shared.Link.With(Here, ("show", "all"));

    internal Places Place { get; }

    internal IConsoleServer Server => _host.Server;

    internal IdentityProvider? Provider => _host.Provider;

    internal ConsoleLog Log => _host.Log;

    /// <summary>The API with the visitor's rights.</summary>
    public CallInvoker Api => field ??= _host.Server.ApiFor(Http).Intercept(_ => _host.Server.CallsFor(Http, _session));

    public Configs.ConfigsClient Configs => field ??= new(Api);

    public ConfigEnvironments.ConfigEnvironmentsClient Environments => field ??= new(Api);

    public Schemas.SchemasClient Schemas => field ??= new(Api);

    public Approvals.ApprovalsClient Approvals => field ??= new(Api);

    public Overview.OverviewClient Overview => field ??= new(Api);

    public Theme Theme => Themes.Of(Http.Request);

    /// <summary>The problem of a write that may have been carried out; null if there was no such write.</summary>
    internal PageProblem? UncertainWrite { get; private set; }

    /// <summary>
    /// Use this if the page reads again after a write has failed. If the write may have been carried out, a refusal of
    /// that read must not say that nothing was saved.
    /// </summary>
    internal PageProblem ProblemOfWrite(RpcException error)
    {
        var problem = PageProblem.Of(error);
        UncertainWrite = problem.IsUncertain ? problem : UncertainWrite;
        return problem;
    }

    /// <summary>A part of the address, decoded.</summary>
    public string Route(string name) => Http.Request.RouteValues[name] as string ?? "";

    public string Query(string name) => Http.Request.Query[name].ToString();

    /// <summary>The words of the page's filter.</summary>
    /// <exception cref="RpcException">There are too many, or they are too long.</exception>
    internal string[] FilterWords() =>
        Query("q").Trim().Length > FilterCharactersMax
            ? throw new RpcException(
                new(StatusCode.InvalidArgument, $"Filter by at most {FilterCharactersMax} characters.")
            )
        : Query("q").Split(' ', StringSplitOptions.RemoveEmptyEntries) is { Length: <= FilterWordsMax } words ? words
        : throw new RpcException(new(StatusCode.InvalidArgument, $"Filter by at most {FilterWordsMax} words."));

    public long Number(string name) => long.TryParse(Query(name), out var number) && number > 0 ? number : 0;

    /// <summary>The value of a field of the form that was sent; empty if there is no such field.</summary>
    public string Form(string name) => Http.Request.Form[name].ToString();

    /// <summary>
    /// Proves to the server that a form is from one of its pages. It is made only for pages with a form, because the
    /// first one writes to the store.
    /// </summary>
    public string FormToken => _token ??= MakeToken();

    /// <summary>
    /// The cluster has no leader, so the newest state is not known and pages show what this server has.
    /// </summary>
    public bool IsBehind => Server.BehindSince is not null;

    /// <summary>
    /// The visitor may see everything, so an empty list means that there is nothing. For other visitors it may mean
    /// that they lack a right.
    /// </summary>
    public bool SeesEverything =>
        !Visitor.IsAccessChecked || (Visitor.User is { } user && Server.Administrators().Contains(user));

    internal IVisitorRights Rights => field ??= Server.RightsOf(Visitor.User ?? "");

    /// <summary>A sentence that begins with a space: who can grant a missing right. Empty if nobody can.</summary>
    internal string Grantors =>
        Server.Administrators() is { Count: > 0 } people
            ? $" {(people.Count == 1 ? "This user" : "These users")} can grant it: {string.Join(", ", people.Take(5))}."
            : "";

    /// <summary>Decides what the navigation offers. Each page still has the API check the rights.</summary>
    internal Openable Openable =>
        _openable ??= Visitor.IsAccessChecked ? Server.OpenableBy(Visitor.User ?? "") : Openable.All;

    /// <exception cref="Microsoft.AspNetCore.Antiforgery.AntiforgeryValidationException">The form is not from a page of
    /// this visitor.</exception>
    /// <remarks>
    /// The framework blocks its thread while it reads or stores the key for forms. So the checks take turns like pages.
    /// </remarks>
    internal Task ValidateFormAsync() =>
        Server.RenderInTurnAsync(Http, Visitor.User, () => _host.Antiforgery.ValidateRequestAsync(Http));

    /// <summary>The same request, after the visitor has signed in or out.</summary>
    internal Visit As(string? user, string? session) => new(_host, Http, Visitor with { User = user }, session);

    /// <summary>
    /// The first key for forms must be written to the store, which may be impossible now. The page is still readable. A
    /// form that is sent from it is shown once more, with a token, before it is carried out.
    /// </summary>
    private string MakeToken()
    {
        try
        {
            return _host.Antiforgery.GetAndStoreTokens(Http).RequestToken!;
        }
        catch (CryptographicException e)
        {
            Log.NoFormKey(e, Http.Request.Path);
            return "";
        }
    }

    /// <summary>Counts memory that a part of the page needs until the page is made.</summary>
    /// <exception cref="RpcException">There is no room for it.</exception>
    internal void CountWhileRendering(long bytes)
    {
        try
        {
            Server.Count(Http, bytes);
        }
        catch (RpcException e)
        {
            _refusal = e;
            throw;
        }

        _renderingBytes += bytes;
    }

    private async Task<IReadOnlyList<byte[]>> RenderAsync(Dictionary<string, object?> parameters)
    {
        var textBytes = 0L;
        _refusal = null;
        try
        {
            IReadOnlyList<byte[]> parts = [];
            await Server.RenderInTurnAsync(Http, Visitor.User, async () =>
            {
                // The writer has a buffer, so a page that still waits has no writer.
                await using var text = new PageText(bytes =>
                {
                    CountWhileRendering(bytes);
                    textBytes += bytes;
                });
                await _host.RenderAsync<Shared.Root>(parameters, text);
                parts = text.Parts;
            });

            // The text stays counted until the client has read it.
            _renderingBytes -= textBytes;
            return parts;
        }
        catch (Exception) when (_refusal is { } refusal)
        {
            // A refusal interrupts the renderer, which may then fail with another error.
            throw refusal;
        }
        finally
        {
            if (Interlocked.Exchange(ref _renderingBytes, 0) is > 0 and var bytes)
            {
                Server.Count(Http, -bytes);
            }
        }
    }

    /// <summary>Answers with a page.</summary>
    public async Task ShowAsync<TPage>(object model, int status = StatusCodes.Status200OK)
        where TPage : IComponent
    {
        var html = await RenderAsync(
            new Dictionary<string, object?>
            {
                [nameof(Shared.Root.Visit)] = this,
                [nameof(Shared.Root.Page)] = typeof(TPage),
                [nameof(Shared.Root.Model)] = model,
            }
        );
        Http.Response.StatusCode = status;
        Http.Response.ContentType = "text/html; charset=utf-8";

        // Allows the framework's script to update the open page instead of loading a new one.
        Http.Response.Headers["blazor-enhanced-nav"] = "allow";
        foreach (var part in html)
        {
            await Http.Response.Body.WriteAsync(part, Aborted);
        }
    }

    /// <summary>Redirects after a form was carried out, so that a reload does not send it again.</summary>
    /// <param name="place">Relative to the console's root. The first page replaces one that is too long.</param>
    public Task GoTo(string place)
    {
        Http.Response.StatusCode = StatusCodes.Status303SeeOther;

        // A form can name a place of megabytes, and HTTP/2 keeps the headers of an answer for seconds after it is sent.
        Http.Response.Headers.Location = Place.ToRoot + (place.Length > PlaceCharactersMax ? "" : place);
        return Task.CompletedTask;
    }
}
