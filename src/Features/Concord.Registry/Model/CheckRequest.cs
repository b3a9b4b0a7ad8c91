using Concord.Checks;

namespace Concord.Registry.Model;

/// <summary>
/// What an HTTP check sends in place of a plain GET. It often has credentials, so it is stored apart from the instance,
/// no API returns it, and no error quotes it.
/// </summary>
public sealed record CheckRequest(string Method, IReadOnlyList<KeyValuePair<string, string>> Headers, string Body)
{
    /// <inheritdoc cref="ProbeRequest.TrustsAnyCertificate"/>
    public bool TrustsAnyCertificate { get; init; }

    /// <summary>False if a text could end its line of the request, or if the method would open a tunnel.</summary>
    internal bool IsValid() =>
        IsToken(Method)
        && !Method.Equals("CONNECT", StringComparison.OrdinalIgnoreCase)
        && this is { Headers: not null, Body: not null }
        && Headers.All(static one =>
            IsToken(one.Key) && one.Value?.All(static c => c == '\t' || !char.IsControl(c)) == true
        );

    internal ProbeRequest ToProbe() => new(Method, Headers, Body) { TrustsAnyCertificate = TrustsAnyCertificate };

    /// <exception cref="RegistryException">The request is not valid.</exception>
    public static CheckRequest From(
        string method,
        IReadOnlyList<KeyValuePair<string, string>> headers,
        string body,
        string field
    ) =>
        new CheckRequest(method, headers, body) is var request && request.IsValid()
            ? request
            : throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "The method or a header of the check is not valid.",
                field,
                "Use a method other than CONNECT, names without spaces or colons, and values of one line."
            );

    /// <summary>RFC 9110, section 5.6.2.</summary>
    private static bool IsToken(string? text) =>
        text is { Length: > 0 }
        && text.All(static c =>
            char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c, StringComparison.Ordinal)
        );
}
