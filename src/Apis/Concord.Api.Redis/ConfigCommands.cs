using System.Buffers;
using System.Text;
using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>
/// CONFIG. Of Redis' settings, only the one for keyspace notifications has a meaning here: many programs read it, or
/// switch notifications on, before they subscribe.
/// </summary>
internal static class ConfigCommands
{
    private const string Notifications = "notify-keyspace-events";

    /// <summary>
    /// Events about keys that are gone (g) and about hashes (h), on the channels of keys (K) and of events (E).
    /// </summary>
    private static ReadOnlySpan<byte> Always => "ghKE"u8;

    private static readonly SearchValues<byte> Events = SearchValues.Create("Ag$lshzxeKEtmdn"u8);

    public static ValueTask Run(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        var count = arguments.Count;
        var error = arguments.Is(1, "get")
            ? count < 3
                ? RedisCommand.WrongNumber("config|get")
                : Get(arguments, reply)
            : arguments.Is(1, "set")
                ? count < 4 || count % 2 != 0
                    ? RedisCommand.WrongNumber("config|set")
                    : Set(arguments, reply)
                : RedisCommand.UnknownPart(arguments);
        if (error is not null)
        {
            reply.Error(error);
        }

        return default;
    }

    /// <summary>Writes the answer, or returns the reason why it cannot.</summary>
    private static string? Get(Arguments arguments, ReplyWriter reply)
    {
        var isAsked = false;
        for (var i = 2; i < arguments.Count; i++)
        {
            if (arguments[i].Length > ScanOptions.PatternBytesMax)
            {
                return ScanOptions.PatternTooLong;
            }

            isAsked |= GlobPattern.Matches(
                Encoding.UTF8.GetBytes(arguments.Text(i).ToLowerInvariant()),
                Encoding.UTF8.GetBytes(Notifications)
            );
        }

        reply.Map(isAsked ? 1 : 0);
        if (isAsked)
        {
            reply.Bulk(Notifications);
            reply.Bulk(Always);
        }

        return null;
    }

    /// <inheritdoc cref="Get"/>
    private static string? Set(Arguments arguments, ReplyWriter reply)
    {
        for (var i = 2; i < arguments.Count; i += 2)
        {
            if (!arguments.Is(i, Notifications))
            {
                return "NOPERM The server's settings are its flags: see 'concord-server --help'.";
            }

            if (arguments[i + 1].ContainsAnyExcept(Events))
            {
                return $"ERR CONFIG SET failed (possibly related to argument '{Notifications}') "
                    + $"- Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
            }

            if (!arguments[i + 1].ContainsAny("KE"u8))
            {
                return "NOPERM Notifications are always on here. They reach only clients that subscribe.";
            }
        }

        reply.Simple("OK"u8);
        return null;
    }
}
