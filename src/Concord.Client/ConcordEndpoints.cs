namespace Concord.Client;

/// <summary>Reads lists of endpoints.</summary>
public static class ConcordEndpoints
{
    /// <summary>The environment variable that names the endpoints, separated by commas.</summary>
    internal const string EnvironmentVariable = "CONCORD_ENDPOINTS";

    /// <summary>A server on this machine with the default port.</summary>
    public static Uri Default { get; } = new("http://localhost:2379");

    /// <summary>
    /// Reads <c>host:port</c> or <c>scheme://host:port</c>, several separated by commas, semicolons or spaces. Without
    /// a scheme it is http, without a port 2379.
    /// </summary>
    /// <param name="isSecure">True if there are certificates: endpoints without a scheme then use https.</param>
    /// <exception cref="FormatException">An entry is not an http or https address, or the list is empty.</exception>
    public static IReadOnlyList<Uri> Parse(string text, bool isSecure = false)
    {
        ArgumentNullException.ThrowIfNull(text);
        var endpoints = new List<Uri>();
        foreach (
            var entry in text.Split(
                [',', ';', ' '],
                StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
            )
        )
        {
            Uri endpoint;
            try
            {
                endpoint = ParseOne(entry, isSecure);
            }
            catch (FormatException) when (text.AsSpan().ContainsAny('@', '='))
            {
                // Errors go to logs. A password may contain a separator, so any entry can be a part of it.
                throw new FormatException(
                    "The endpoints are not valid, and are not shown because they may contain a password: "
                        + "write http://host:port or https://host:port, and give the user separately."
                );
            }

            if (!endpoints.Contains(endpoint))
            {
                endpoints.Add(endpoint);
            }
        }

        return endpoints.Count > 0
            ? endpoints
            : throw new FormatException($"No endpoint in '{text}': name at least one, such as {Default}.");
    }

    /// <summary>The endpoints from <see cref="EnvironmentVariable"/>, or the default.</summary>
    internal static IReadOnlyList<Uri> FromEnvironment() =>
        Environment.GetEnvironmentVariable(EnvironmentVariable) is { Length: > 0 } text ? Parse(text) : [Default];

    private static Uri ParseOne(string entry, bool isSecure)
    {
        var hasScheme = entry.Contains("://", StringComparison.Ordinal);
        var text = hasScheme ? entry : $"{(isSecure ? Uri.UriSchemeHttps : Uri.UriSchemeHttp)}://{entry}";
        if (!Uri.TryCreate(text, UriKind.Absolute, out var endpoint))
        {
            throw new FormatException($"'{entry}' is not an endpoint: write http://host:port or https://host:port.");
        }
        // If the text has no port, Uri uses 80 or 443. The default here is 2379.
        var written = text[(text.IndexOf("://", StringComparison.Ordinal) + 3)..].TrimEnd('/');
        var hasPort = written.LastIndexOf(':') > written.LastIndexOf(']');
        if (!hasPort)
        {
            endpoint = new UriBuilder(endpoint) { Port = Default.Port }.Uri;
        }

        return FaultOf(endpoint) is { } fault ? throw new FormatException(fault) : endpoint;
    }

    internal static string? FaultOf(Uri endpoint)
    {
        if (!endpoint.IsAbsoluteUri || (endpoint.Scheme != Uri.UriSchemeHttp && endpoint.Scheme != Uri.UriSchemeHttps))
        {
            var shown = endpoint.OriginalString.Contains('@', StringComparison.Ordinal) ? "***" : endpoint.ToString();
            return $"Endpoint '{shown}' is neither http nor https: write http://host:port or https://host:port.";
        }

        if (endpoint.PathAndQuery is not ("" or "/") || endpoint.UserInfo.Length > 0)
        {
            return $"Endpoint '{endpoint.Host}:{endpoint.Port}' has more than scheme, host and port: "
                + $"leave the rest out.";
        }

        return null;
    }
}
