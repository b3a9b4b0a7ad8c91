using Grpc.Core;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// Maps pages, and does what is the same for all of them: it finds out who asks, checks forms and shows errors.
/// </summary>
public sealed class PageRoutes
{
    /// <summary>Pages have no inline scripts or styles, load nothing from other sites, and cannot be framed.</summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; "
        + "connect-src 'self'; frame-src 'self'; form-action 'self'; base-uri 'self'; frame-ancestors 'none'";

    private readonly IEndpointRouteBuilder _endpoints;
    private readonly Lazy<ConsoleHost> _host;

    internal PageRoutes(IEndpointRouteBuilder endpoints, Func<IConsoleServer> server, ILoggerFactory logging)
    {
        _endpoints = endpoints;
        _host = new(() => new(server(), logging), LazyThreadSafetyMode.PublicationOnly);
    }

    /// <summary>A page to read.</summary>
    /// <param name="place">Relative to the console's root: <c>apps/{app}/{env}</c>.</param>
    public void Get(string place, Func<Visit, Task> answer) => Map(HttpMethods.Get, place, answer);

    /// <summary>
    /// A form. It is answered with <see cref="Visit.GoTo"/>, or with the page again if it cannot be carried out.
    /// </summary>
    public void Post(string place, Func<Visit, Task> answer) => Map(HttpMethods.Post, place, answer);

    /// <summary>Pages are not part of the API's description.</summary>
    private void Map(string method, string place, Func<Visit, Task> answer) =>
        _endpoints
            .MapMethods($"{Places.Root}/{place}", [method], http => AnswerAsync(http, answer))
            .ExcludeFromDescription();

    private async Task AnswerAsync(HttpContext http, Func<Visit, Task> answer)
    {
        var headers = http.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XFrameOptions = "DENY";
        headers["Referrer-Policy"] = "same-origin";

        // The framework sets the same for pages with forms.
        headers.CacheControl = "no-cache, no-store";
        headers.Pragma = "no-cache";
        if (http.Request.Path == Places.Root)
        {
            http.Response.StatusCode = StatusCodes.Status302Found;
            headers.Location = Places.Root[1..] + "/" + http.Request.QueryString;
            return;
        }

        var host = _host.Value;
        var session = Sessions.Of(http, host.Server);
        var visitor = await host.Server.RecogniseAsync(session, http.RequestAborted);
        Sessions.Renew(http, host.Server, visitor);

        // An unchecked cookie must not become a header. A line break in it would end the connection that the calls of
        // all pages and of the JSON gateway share.
        var visit = new Visit(host, http, visitor, visitor.User is null ? null : visitor.Renewed ?? session);
        try
        {
            await AnswerAsync(visit, answer);
        }
        catch (RpcException e) when (!http.Response.HasStarted)
        {
            // There is no room for the page that gives the form back.
            await ShowBrieflyAsync(visit, PageProblem.Of(e));
        }
    }

    private static async Task ShowBrieflyAsync(Visit visit, PageProblem problem)
    {
        try
        {
            await ShowAsync(visit, problem);
        }
        catch (RpcException)
        {
            // Each page repeats its address, so a long address can leave no room even for this page.
            visit.Http.Response.StatusCode = problem.Status;
            visit.Http.Response.ContentType = "text/plain; charset=utf-8";
            await visit.Http.Response.WriteAsync(problem.Message, visit.Aborted);
        }
    }

    private static async Task AnswerAsync(Visit visit, Func<Visit, Task> answer)
    {
        var http = visit.Http;
        try
        {
            if (await Sessions.IsWelcomeAsync(visit))
            {
                UnsavedTexts.TellWhenTaken(visit);
                await answer(visit);
            }
        }
        catch (RpcException) when (http.RequestAborted.IsCancellationRequested)
        {
            // Nobody waits for the answer.
        }
        catch (ConnectionResetException)
        {
            // The client has left while it sent its form.
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unauthenticated)
        {
            await Sessions.AskAsync(visit);
        }
        catch (RpcException e)
        {
            await RefuseAsync(visit, PageProblem.Of(e));
        }
        catch (Exception e) when (e is InvalidDataException or BadHttpRequestException && !http.Response.HasStarted)
        {
            await ShowAsync(visit, new(ProblemKind.Refused, "The form cannot be read.", e.Message));
        }
        catch (AntiforgeryValidationException)
        {
            await Sessions.AskAgainAsync(visit);
        }
        catch (Exception e) when (!http.Response.HasStarted && !http.RequestAborted.IsCancellationRequested)
        {
            visit.Log.PageFailed(e, http.Request.Path);
            await RefuseAsync(
                visit,
                new(ProblemKind.Failed, "The server failed to render this page.", "The reason is in the server's log.")
            );
        }
    }

    /// <summary>
    /// Pages show the problems that they expect beside the form. This method handles all other problems. It also gives
    /// the user's input back.
    /// </summary>
    private static Task RefuseAsync(Visit visit, PageProblem problem) =>
        HttpMethods.IsPost(visit.Http.Request.Method)
            ? Sessions.GiveBackAsync(visit, visit.UncertainWrite ?? problem)
            : ShowAsync(visit, problem);

    private static Task ShowAsync(Visit visit, PageProblem problem) =>
        visit.ShowAsync<Shared.ProblemPage>(problem, problem.Status);
}
