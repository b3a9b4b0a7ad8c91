using System.Globalization;
using System.Text.RegularExpressions;
using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Http.Errors;
using Microsoft.AspNetCore.Http.Metadata;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>
/// Makes problem details of errors outside of the endpoints: an unknown path or method, an invalid query, a fault of
/// the server. Otherwise these answers would have no body.
/// </summary>
public static partial class RestFailures
{
    public static IApplicationBuilder UseRestFailures(this IApplicationBuilder app) => app.Use(AnswerAsync);

    private static async Task AnswerAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http);
        }
        catch (BadHttpRequestException e) when (!http.Response.HasStarted)
        {
            if (e.StatusCode == StatusCodes.Status429TooManyRequests)
            {
                await CallGate.RefuseAsync(http, isGrpc: false);
                return;
            }

            await RestErrors.Of(Unreadable(e), e.StatusCode).ExecuteAsync(http);
            return;
        }
        catch (Exception e) when (!http.Response.HasStarted && !http.RequestAborted.IsCancellationRequested)
        {
            new ConfigsLog(
                http.RequestServices.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(RestFailures))
            ).RequestFailed(e, http.Request.Method, http.Request.Path);
            await RestErrors.Internal().ExecuteAsync(http);
            return;
        }

        if (
            http.Response
                is {
                    HasStarted: false,
                    ContentLength: null or 0,
                    ContentType: null,
                    StatusCode: StatusCodes.Status400BadRequest
                }
            && Misread(http) is { } misread
        )
        {
            await RestErrors.Of(misread, StatusCodes.Status400BadRequest).ExecuteAsync(http);
        }
        else if (
            http.Response is { HasStarted: false, ContentLength: null or 0, ContentType: null }
            && Empty(http) is var (status, code, message, remedy)
        )
        {
            await Problems.Of(status, code, message, "", remedy).ExecuteAsync(http);
        }
    }

    private static (int Status, string Code, string Message, string Remedy)? Empty(HttpContext http) =>
        http.Response.StatusCode switch
        {
            StatusCodes.Status404NotFound => (
                StatusCodes.Status404NotFound,
                "unknown_path",
                $"There is no {http.Request.Method} {http.Request.Path}.",
                "See /docs for all paths and methods."
            ),
            StatusCodes.Status405MethodNotAllowed => (
                StatusCodes.Status405MethodNotAllowed,
                "method_not_allowed",
                $"{http.Request.Path} does not accept {http.Request.Method}.",
                $"It takes {http.Response.Headers.Allow}."
            ),
            _ => null,
        };

    private static ConfigError Unreadable(BadHttpRequestException e) =>
        Binding().Match(e.Message) is { Success: true } match
            ? NoValueFor(match.Groups["name"].Value, match.Groups["value"].Value, "Give a whole number.")
            : new(
                e.StatusCode == StatusCodes.Status413PayloadTooLarge
                    ? ConfigErrorCode.TooLarge
                    : ConfigErrorCode.InvalidRequest,
                e.Message,
                "body",
                "Correct the request; see /docs."
            );

    /// <summary>
    /// If an optional parameter is invalid, the generated handlers set the status and give no reason.
    /// </summary>
    private static ConfigError? Misread(HttpContext http)
    {
        foreach (var parameter in http.GetEndpoint()?.Metadata.GetOrderedMetadata<IParameterBindingMetadata>() ?? [])
        {
            var text = http.Request.Query[parameter.Name].ToString();
            var type = Nullable.GetUnderlyingType(parameter.ParameterInfo.ParameterType);
            var (isRead, remedy) =
                type == typeof(bool) ? (bool.TryParse(text, out _), "Give true or false.")
                : type == typeof(int)
                    ? (int.TryParse(text, CultureInfo.InvariantCulture, out _), "Give a whole number.")
                : type == typeof(long)
                    ? (long.TryParse(text, CultureInfo.InvariantCulture, out _), "Give a whole number.")
                : (true, "");
            if (text.Length > 0 && !isRead)
            {
                return NoValueFor(parameter.Name, text, remedy);
            }
        }

        return null;
    }

    private static ConfigError NoValueFor(string name, string text, string remedy) =>
        new(
            ConfigErrorCode.InvalidRequest,
            $"'{ConfigNames.Shorten(text)}' is not a value for '{name}'.",
            name,
            remedy
        );

    /// <summary>
    /// The message of the framework for an invalid required parameter. Here these are whole numbers or texts.
    /// </summary>
    [GeneratedRegex("""^Failed to bind parameter "\S+ (?<name>\w+)" from "(?<value>.*)"\.$""", RegexOptions.Singleline)]
    private static partial Regex Binding();
}
