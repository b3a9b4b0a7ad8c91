namespace Concord.Connectors;

/// <summary>
/// Where a Redis is, as its clients write it: <c>redis[s]://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]</c>.
/// </summary>
public sealed record RedisAddress(string Host, int Port, bool IsSecure, string User, string Password, int Database)
{
    private const int UsualPort = 6379;

    /// <summary>Without the password.</summary>
    public override string ToString() =>
        $"redis{(IsSecure ? "s" : "")}://{Host}:{Port}{(Database == 0 ? "" : $"/{Database}")}";

    /// <param name="problem">What is wrong with the text, and how it is written.</param>
    public static RedisAddress? Parse(string text, out string problem)
    {
        problem = "";
        if (
            !Uri.TryCreate(text, UriKind.Absolute, out var url)
            || url.Scheme is not ("redis" or "rediss")
            || url.Host.Length == 0
        )
        {
            problem =
                "write redis://HOST:PORT, with rediss:// for TLS and USER:PASSWORD@ before the host if it asks for one";
            return null;
        }

        // These characters end the host, so the rest of the password would be shown as a host or a database.
        if ($"{url.PathAndQuery}{url.Fragment}".Contains('@', StringComparison.Ordinal))
        {
            problem = "'/', '?' and '#' in a password are written %2F, %3F and %23";
            return null;
        }

        var database = 0;
        if (url.AbsolutePath.Trim('/') is { Length: > 0 } path && !int.TryParse(path, out database))
        {
            problem = $"'{path}' is not a database; write its number, such as redis://{url.Host}:{UsualPort}/0";
            return null;
        }

        var colon = url.UserInfo.IndexOf(':', StringComparison.Ordinal);
        var (user, password) = colon < 0 ? ("", url.UserInfo) : (url.UserInfo[..colon], url.UserInfo[(colon + 1)..]);
        return new(
            url.DnsSafeHost,
            url.Port > 0 ? url.Port : UsualPort,
            url.Scheme == "rediss",
            Uri.UnescapeDataString(user),
            Uri.UnescapeDataString(password),
            database
        );
    }
}
