using System.Text;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Configuration;
using Yarp.ReverseProxy.Transforms;

namespace Concord.Gateway.Proxying;

/// <summary>
/// Sends the path as the client wrote it. The proxy would encode the decoded path again, and <c>/a%2Fb</c> or
/// <c>/list%5B0%5D</c> would change. Only the prefixes of the route are applied, and steps such as <c>/../</c> are
/// resolved, so that the service cannot see a path for which another route was responsible.
/// </summary>
internal sealed class ForwardedPath(string stripPrefix, string addPrefix) : RequestTransform
{
    private static readonly UriCreationOptions AsWritten = new()
    {
        DangerousDisablePathAndQueryCanonicalization = true,
    };

    private readonly int _strippedParts = stripPrefix.Count(c => c == '/');
    private readonly PathString _strip = new(stripPrefix);
    private readonly string _add = new PathString(addPrefix).ToUriComponent();

    /// <summary>Names in the metadata of the proxy's routes.</summary>
    public const string StripPrefix = nameof(StripPrefix);

    public const string AddPrefix = nameof(AddPrefix);

    public static ForwardedPath Of(RouteConfig route) =>
        new(route.Metadata?.GetValueOrDefault(StripPrefix) ?? "", route.Metadata?.GetValueOrDefault(AddPrefix) ?? "");

    public override ValueTask ApplyAsync(RequestTransformContext context)
    {
        var request = context.HttpContext.Request;
        var written = context.HttpContext.Features.Get<IHttpRequestFeature>()?.RawTarget;

        // The proxy sends 'OPTIONS *' as a request for '/', so that needs the prefix too.
        if (PathOf(written == "*" ? "/" : written) is { } path)
        {
            var kept =
                _strippedParts > 0 && request.Path.StartsWithSegments(_strip)
                    ? WithoutParts(path, _strippedParts)
                    : path;
            var target = Printable($"{_add}{(kept.Length > 0 || _add.Length > 0 ? kept : "/")}{request.QueryString}");
            if (Uri.TryCreate(context.DestinationPrefix.TrimEnd('/') + target, AsWritten, out var uri))
            {
                context.ProxyRequest.RequestUri = uri;
            }
        }

        return default;
    }

    /// <summary>
    /// The middleware before the router. In the absolute form, the web server takes '%2F' for a slash. With HTTP/2, it
    /// takes a letter beyond ASCII for one byte of UTF-8 if the path has a '%'. The route would then be chosen by other
    /// segments than those that the service gets.
    /// </summary>
    public static Task KeepSegmentsAsync(HttpContext context, RequestDelegate next)
    {
        var target = context.Features.Get<IHttpRequestFeature>()?.RawTarget;
        if ((target is [not '/', ..] || !Ascii.IsValid(target)) && PathOf(target) is { } path)
        {
            context.Request.Path = new(
                string.Join(
                    '/',
                    path.Split('/')
                        .Select(static part =>
                            Uri.UnescapeDataString(part).Replace("/", "%2F", StringComparison.Ordinal)
                        )
                )
            );
        }

        return next(context);
    }

    /// <summary>The encoded path in the target of a request. Null if there is none, as in 'OPTIONS *'.</summary>
    internal static string? PathOf(string? target)
    {
        if (string.IsNullOrEmpty(target))
        {
            return null;
        }

        if (target[0] != '/')
        {
            // The absolute form, which clients send to a proxy. In the parsed address, '#' and '\' have a meaning.
            if (!Uri.TryCreate(target, UriKind.Absolute, out var address) || address.AbsolutePath is not ['/', ..])
            {
                return null;
            }

            target = address.AbsolutePath;
        }

        var end = target.IndexOf('?', StringComparison.Ordinal);

        // The router has taken these two for text. Many services would take them for the end of a path and for a slash.
        return WithoutSteps(end < 0 ? target : target[..end])
            .Replace("#", "%23", StringComparison.Ordinal)
            .Replace("\\", "%5C", StringComparison.Ordinal);
    }

    /// <summary>
    /// Encodes the characters that a request line must not have. The web server accepts some, and the HTTP client does
    /// not check them. From the first one beyond ASCII on, it would send what an earlier request left in its buffer.
    /// </summary>
    private static string Printable(string target)
    {
        if (!target.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            return target;
        }

        var encoded = new StringBuilder();
        foreach (var octet in Encoding.UTF8.GetBytes(target))
        {
            if ((char)octet is >= '!' and <= '~')
            {
                encoded.Append((char)octet);
            }
            else
            {
                encoded.Append(Uri.HexEscape((char)octet));
            }
        }

        return encoded.ToString();
    }

    /// <summary>
    /// Resolves '.' and '..' (RFC 3986, section 5.2.4), also encoded ones, as the server did before it chose the route.
    /// </summary>
    private static string WithoutSteps(string path)
    {
        if (
            !path.Contains("/.", StringComparison.Ordinal) && !path.Contains("/%2e", StringComparison.OrdinalIgnoreCase)
        )
        {
            return path;
        }

        var parts = path[1..].Split('/');
        var kept = new List<string>(parts.Length);
        for (var i = 0; i < parts.Length; i++)
        {
            var step = parts[i].Replace("%2e", ".", StringComparison.OrdinalIgnoreCase);
            if (step is not ("." or ".."))
            {
                kept.Add(parts[i]);
                continue;
            }

            if (step == ".." && kept.Count > 0)
            {
                kept.RemoveAt(kept.Count - 1);
            }

            if (i == parts.Length - 1)
            {
                kept.Add("");
            }
        }

        return "/" + string.Join('/', kept);
    }

    private static string WithoutParts(string path, int parts)
    {
        var begin = 0;
        for (var i = 0; i < parts && begin >= 0; i++)
        {
            begin = path.IndexOf('/', begin + 1);
        }

        return begin < 0 ? "" : path[begin..];
    }
}
