using Microsoft.AspNetCore.Http.HttpResults;

namespace Concord.Api.Errors;

/// <summary>
/// Problem details (RFC 9457) for HTTP clients: a stable code, a sentence, the field that is wrong, and the remedy.
/// </summary>
public static class Problems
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

    /// <summary>
    /// Cuts the text of an error that is too long to be read. A character counts as it is written in a header of gRPC,
    /// where it may take twelve. Headers above 64 KiB make .NET close the connection, with all its other calls.
    /// </summary>
    public static string Shorten(string text)
    {
        var (length, written) = (0, 0);
        foreach (var one in text.EnumerateRunes())
        {
            written += one.Value is >= ' ' and <= '~' and not '%' ? 1 : "%XX".Length * one.Utf8SequenceLength;
            if (written > CharactersMax)
            {
                return text[..length] + "...";
            }

            length += one.Utf16SequenceLength;
        }

        return text;
    }
}
