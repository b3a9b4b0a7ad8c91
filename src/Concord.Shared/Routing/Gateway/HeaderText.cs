namespace Concord.Shared.Routing.Gateway;

/// <summary>Names and values of headers that can be sent (RFC 9110, sections 5.1, 5.5 and 7.6.1).</summary>
internal static class HeaderText
{
    private static readonly string[] OfConnection =
    [
        "connection",
        "content-length",
        "keep-alive",
        "proxy-connection",
        "te",
        "trailer",
        "transfer-encoding",
        "upgrade",
    ];

    public static bool IsName(string text) =>
        text.Length > 0
        && text.All(c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c, StringComparison.Ordinal));

    public static bool IsValue(string text) => text.All(c => c is >= ' ' and < '\x7f' or '\t');

    public static bool IsOfConnection(string name) => OfConnection.Contains(name, StringComparer.OrdinalIgnoreCase);
}
