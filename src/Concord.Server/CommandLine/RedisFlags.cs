using Concord.Documents.Model;
using Concord.Settings;

namespace Concord.Server.CommandLine;

/// <summary>The settings for the port for Redis clients.</summary>
internal static class RedisFlags
{
    public static IReadOnlyList<ServerFlag> All { get; } =
    [
        new(
            "listen-redis-urls",
            "URL,…",
            "Addresses at which Redis clients read published configuration, "
                + "redis:// or rediss:// (with TLS), such as redis://127.0.0.1:6379; none if not set",
            o => FlagValue.Show(o.ListenRedisUrls),
            static (ref o, text) =>
                FlagValue.ListenUrls(text, ref o, static (o, v) => o with { ListenRedisUrls = v }, "redis")
        ),
        new(
            "redis-environment",
            "NAME",
            "Environment that Redis clients read when a key names none: HGETALL orders",
            o => o.RedisEnvironment,
            static (ref o, text) => Environment(text, ref o)
        ),
        new(
            "redis-separator",
            "TEXT",
            "The separator in the names of settings for Redis clients: "
                + "':' gives Pricing:Discount, '.' Pricing.Discount",
            o => o.RedisSeparator,
            static (ref o, text) => Separator(text, ref o)
        ),
    ];

    private static string? Environment(string text, ref ServerOptions options)
    {
        try
        {
            options = options with { RedisEnvironment = ConfigNames.Environment(text, "environment") };
            return null;
        }
        catch (ConfigException error)
        {
            return $"{error.Error.Message} {error.Error.Remedy}";
        }
    }

    private static string? Separator(string text, ref ServerOptions options)
    {
        if (
            text.Length is 0 or > 4
            || text.Any(static one => char.IsLetterOrDigit(one) || char.IsWhiteSpace(one) || char.IsControl(one))
        )
        {
            return $"'{text}' is not a separator; use one to four characters such as ':', '.', '_' or '__'";
        }

        options = options with { RedisSeparator = text };
        return null;
    }
}
