namespace Concord.Connectors;

/// <summary>
/// Where a Redis is: <c>redis[s]://[[USER]:PASSWORD@]HOST[:PORT][,HOST[:PORT]…][/DATABASE]</c>. With
/// <c>redis[s]+sentinel://</c>, the hosts are Sentinels, and the path is <c>/MASTER[/DATABASE]</c>.
/// </summary>
/// <param name="Servers">One Redis, some nodes of a cluster, or Sentinels.</param>
public sealed record RedisAddress(
    IReadOnlyList<(string Host, int Port)> Servers,
    bool IsSecure,
    string User,
    string Password,
    int Database
)
{
    internal const string SentinelForm = "redis+sentinel://HOST:PORT,HOST:PORT/MASTER";

    private const int UsualPort = 6379;
    private const int SentinelPort = 26379;

    /// <summary>The name that the Sentinels have for the master. Null without Sentinels.</summary>
    public string? Master { get; init; }

    public string SentinelUser { get; init; } = "";

    /// <summary>Empty if the Sentinels need none, or take the user and password of the master.</summary>
    public string SentinelPassword { get; init; } = "";

    public StoreTls Tls { get; init; } = StoreTls.None;

    /// <summary>Throws for a host that must not be contacted. Sentinels and cluster nodes can name any host.</summary>
    public Action<string>? RequireHost { get; init; }

    /// <summary>Without the passwords.</summary>
    public override string ToString() =>
        $"redis{(IsSecure ? "s" : "")}{(Master is null ? "" : "+sentinel")}://{StoreUrl.Show(Servers)}"
        + (Master is null ? "" : $"/{Uri.EscapeDataString(Master)}")
        + (Database == 0 ? "" : $"/{Database}");

    /// <param name="problem">What is wrong with the text, and how it is written.</param>
    public static RedisAddress? Parse(string text, out string problem)
    {
        problem = "";
        if (UrlsOf(text) is not [{ Scheme: "redis" or "rediss" or "redis+sentinel" or "rediss+sentinel" } url, ..] urls)
        {
            problem =
                $"write redis://HOST:PORT, with commas between nodes of a cluster, or {SentinelForm}; "
                + "with rediss for TLS and USER:PASSWORD@ before the hosts if it asks for one, "
                + "with %40 for '@' in the password";
            return null;
        }

        // These characters end the host, so the rest of the password would be shown as a host or a database.
        var isSentinel = url.Scheme.EndsWith("+sentinel", StringComparison.Ordinal);
        if (
            $"{url.PathAndQuery}{url.Fragment}".Contains('@', StringComparison.Ordinal)
            || (isSentinel && url.Fragment.Length > 0)
        )
        {
            problem = "'/', '?' and '#' in a password are written %2F, %3F and %23, and '@' is written %40";
            return null;
        }

        var path = url.AbsolutePath.Trim('/');
        if (path.Contains('=', StringComparison.Ordinal))
        {
            // The path is shown, and this may be a password.
            problem = "parameters begin with '?'";
            return null;
        }

        string? master = null;
        if (isSentinel)
        {
            (master, path) = path.Split('/', 2) is [var name, var rest] ? (name, rest) : (path, "");
            if (master.Length == 0)
            {
                problem = $"the name of the master is missing; write {SentinelForm}";
                return null;
            }
        }

        var database = 0;
        if (path.Length > 0 && !int.TryParse(path, out database))
        {
            problem =
                $"'{path}' is not a database; write its number, such as redis://{url.Host}:{UsualPort}/0, "
                + $"or {SentinelForm} for Sentinels";
            return null;
        }

        var (user, password) = url.UserInfo.Split(':', 2) is [var who, var secret] ? (who, secret) : ("", url.UserInfo);
        var port = isSentinel ? SentinelPort : UsualPort;
        var address = new RedisAddress(
            [.. urls.Select(one => (one.DnsSafeHost, one.Port > 0 ? one.Port : port))],
            url.Scheme.StartsWith("rediss", StringComparison.Ordinal),
            Uri.UnescapeDataString(user),
            Uri.UnescapeDataString(password),
            database
        );
        return master is null
            ? address
            : WithSentinelLogin(address with { Master = Uri.UnescapeDataString(master) }, url.Query, ref problem);
    }

    /// <summary>A URL for each host; the first has all other parts too. Empty if one is malformed.</summary>
    private static List<Uri> UrlsOf(string text)
    {
        if (text.Split("://", 2) is not [var scheme, var rest])
        {
            return [];
        }

        var end = rest.AsSpan().IndexOfAny("/?#") is >= 0 and var found ? found : rest.Length;
        var start = rest.AsSpan(0, end).LastIndexOf('@') + 1;
        var urls = new List<Uri>();
        foreach (var host in rest[start..end].Split(','))
        {
            var one = urls.Count == 0 ? $"{scheme}://{rest[..start]}{host}{rest[end..]}" : $"redis://{host}";
            if (!Uri.TryCreate(one, UriKind.Absolute, out var url) || url.Host.Length == 0)
            {
                return [];
            }

            urls.Add(url);
        }

        return urls;
    }

    private static RedisAddress? WithSentinelLogin(RedisAddress address, string query, ref string problem)
    {
        foreach (var parameter in query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            switch (parameter.Split('=', 2))
            {
                case ["sentinel-user", var user]:
                    address = address with { SentinelUser = Uri.UnescapeDataString(user) };
                    break;
                case ["sentinel-password", var password]:
                    address = address with { SentinelPassword = Uri.UnescapeDataString(password) };
                    break;
                default:
                    // It is not quoted, because it may be the rest of a password.
                    problem = "the parameters are sentinel-user and sentinel-password; '&' in them is written %26";
                    return null;
            }
        }

        if (address is { SentinelUser.Length: > 0, SentinelPassword: "" })
        {
            problem = "sentinel-user needs sentinel-password";
            return null;
        }

        return address;
    }
}
