using System.Globalization;

namespace Concord.Shared.Routing.Gateway;

/// <summary>
/// Hosts that a route can match: <c>shop.example.com</c>, <c>*.example.com</c> or <c>*</c>, each with <c>:PORT</c> if
/// only that port counts. ASP.NET rejects other patterns only when the first request arrives, and then it answers no
/// request at all.
/// </summary>
internal static class HostPattern
{
    public static bool IsValid(string host)
    {
        var parts = host.Split(':');
        if (parts.Length > 2 || (parts.Length == 2 && !IsPort(parts[1])))
        {
            return false;
        }

        var name = parts[0];
        if (name == "*")
        {
            return true;
        }

        if (IsWildcard(name))
        {
            name = name[2..];
        }
        // Browsers send names outside of ASCII in their encoded form, and the framework decodes it before it compares.
        return name.Length is > 0 and <= 253
            && !name.Contains("xn--", StringComparison.OrdinalIgnoreCase)
            && name.Split('.')
                .All(label => label.Length > 0 && label.All(c => char.IsLetterOrDigit(c) || c is '-' or '_'));
    }

    /// <summary>Whether some host matches both patterns.</summary>
    public static bool Overlap(string one, string other)
    {
        var x = NameOf(one);
        var y = NameOf(other);
        return (x.Equals(y, StringComparison.OrdinalIgnoreCase) || Covers(x, y) || Covers(y, x))
            && (PortOf(one) is "*" || PortOf(other) is "*" || PortOf(one).SequenceEqual(PortOf(other)));
    }

    public static bool IsWildcard(string host) => host.StartsWith('*');

    private static ReadOnlySpan<char> NameOf(string host) =>
        host.AsSpan().IndexOf(':') is >= 0 and var colon ? host.AsSpan(0, colon) : host;

    /// <summary>A host without a port matches all ports.</summary>
    private static ReadOnlySpan<char> PortOf(string host) =>
        host.AsSpan().IndexOf(':') is >= 0 and var colon ? host.AsSpan(colon + 1) : "*";

    private static bool Covers(ReadOnlySpan<char> wildcard, ReadOnlySpan<char> host) =>
        wildcard is ['*', ..] && host.EndsWith(wildcard[1..], StringComparison.OrdinalIgnoreCase);

    private static bool IsPort(string text) =>
        text == "*"
        || (
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is > 0 and <= 65535
        );
}
