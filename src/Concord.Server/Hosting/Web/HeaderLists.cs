using Concord.Api;
using Microsoft.Extensions.Primitives;

namespace Concord.Server.Hosting.Web;

/// <summary>
/// Shortens the headers that the framework parses as lists. After a malformed item, its parser begins again at the next
/// character. So one long header could take seconds, and each error reads "Accept", also for an anonymous client.
/// </summary>
internal static class HeaderLists
{
    /// <summary>
    /// Browsers send about 150 characters. A longer list is not refused, because its client can use the answer anyway:
    /// an error is always JSON, and a file without a matching tag is only sent again.
    /// </summary>
    public const int CharactersMax = 256;

    public static RequestDelegate Shorten(RequestDelegate next) =>
        http =>
        {
            var headers = http.Request.Headers;
            headers.Accept = Beginning(headers.Accept);

            if (!http.Policy().ParsesPreconditions)
            {
                headers.IfMatch = Beginning(headers.IfMatch);
                headers.IfNoneMatch = Beginning(headers.IfNoneMatch);
            }

            return next(http);
        };

    private static StringValues Beginning(StringValues lines) =>
        lines.ToString() is { Length: > CharactersMax } list ? new(list[..CharactersMax]) : lines;
}
