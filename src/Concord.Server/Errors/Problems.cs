using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Server.Errors;

/// <summary>
/// Problem details (RFC 9457) for HTTP clients: a stable code, a sentence, the field that is wrong, and the remedy.
/// </summary>
internal static class Problems
{
    /// <summary>An error may quote a part of the request. As JSON, a long one would take many times its size.</summary>
    private const int CharactersMax = 8192;

    public static ProblemHttpResult Of(int status, string code, string message, string field, string remedy) =>
        Of(
            status,
            code,
            message,
            new()
            {
                ["code"] = code,
                ["field"] = field,
                ["remedy"] = remedy,
            }
        );

    /// <param name="extensions">Additional fields for programs. The code is one of them.</param>
    public static ProblemHttpResult Of(
        int status,
        string code,
        string message,
        Dictionary<string, object?> extensions
    ) =>
        TypedResults.Problem(
            detail: Shorten(message),
            statusCode: status,
            title: code.Replace('_', ' '),
            extensions: extensions.ToDictionary(
                static pair => pair.Key,
                static pair => pair.Value is string text ? Shorten(text) : pair.Value
            )
        );

    /// <summary>Cuts the text of an error that is too long to be read.</summary>
    public static string Shorten(string text) => text.Length <= CharactersMax ? text : text[..CharactersMax] + "...";
}
