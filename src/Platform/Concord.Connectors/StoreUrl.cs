using System.Globalization;

namespace Concord.Connectors;

/// <summary>
/// An address that may name several servers of one store:
/// <c>SCHEME://[USER:PASSWORD@]HOST[:PORT][,HOST[:PORT]…][/PATH]</c>.
/// </summary>
/// <param name="User">What is before the <c>@</c>, as it is written; empty if there is none.</param>
/// <param name="Path">Begins with a slash, or is empty.</param>
internal sealed record StoreUrl(string Scheme, string User, IReadOnlyList<(string Host, int Port)> Servers, string Path)
{
    /// <param name="problem">Set only if there is a more specific error than the general syntax hint.</param>
    public static StoreUrl? Parse(string text, int usualPort, ref string problem)
    {
        if (text.Split("://", 2) is not [var scheme, var rest])
        {
            return null;
        }

        // Other URL parsers end the hosts at these characters. A check of the hosts must see the same hosts that are
        // used.
        if (rest.AsSpan().ContainsAny('?', '#'))
        {
            problem = "'?' and '#' in a password or a path are written %3F and %23";
            return null;
        }

        var slash = rest.IndexOf('/', StringComparison.Ordinal);
        var (authority, path) =
            slash < 0 ? (rest, "") : (rest[..slash], Uri.UnescapeDataString(rest[slash..].TrimEnd('/')));
        var at = authority.LastIndexOf('@');
        var servers = new List<(string Host, int Port)>();
        foreach (var server in authority[(at + 1)..].Split(','))
        {
            if (!Uri.TryCreate($"store://{server}", UriKind.Absolute, out var url) || url.Host.Length == 0)
            {
                return null;
            }

            servers.Add((url.DnsSafeHost, url.Port > 0 ? url.Port : usualPort));
        }

        return new(scheme, at < 0 ? "" : authority[..at], servers, path);
    }

    public static string Show(IEnumerable<(string Host, int Port)> servers) =>
        string.Join(
            ',',
            servers.Select(static one =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{(one.Host.Contains(':', StringComparison.Ordinal) ? $"[{one.Host}]" : one.Host)}:{one.Port}"
                )
            )
        );
}
