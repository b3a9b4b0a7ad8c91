using System.Text;
using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>The commands about keys, not about their contents. Every key is a hash that never expires.</summary>
internal static class KeyCommands
{
    private const string Hash = "hash";

    private const string WrongType = "WRONGTYPE Operation against a key holding the wrong kind of value";

    public static IReadOnlyList<RedisCommand> All { get; } =
    [
        // Each command has a name, an arity and a handler.
        new("exists", -2, Exists),
        new("type", 2, static (session, arguments, reply) =>
        {
            if (session.TryFind(arguments[1], reply, out var hash))
            {
                reply.Simple(hash is null ? "none"u8 : "hash"u8);
            }

            return default;
        }),
        new("ttl", 2, TimeLeft),
        new("pttl", 2, TimeLeft),
        new("get", 2, static (session, arguments, reply) =>
        {
            if (session.TryFind(arguments[1], reply, out var hash))
            {
                if (hash is null)
                {
                    reply.Null();
                }
                else
                {
                    reply.Error(WrongType);
                }
            }

            return default;
        }),
        new("mget", -2, GetMany),
        new("keys", 2, static (session, arguments, reply) =>
        {
            if (arguments[1].Length > ScanOptions.PatternBytesMax)
            {
                reply.Error(ScanOptions.PatternTooLong);
                return default;
            }

            if (!session.TryUsePermit())
            {
                return default;
            }

            var keys = List(session, new ScanOptions(IsFirst: true, arguments[1].ToArray(), null));
            return session.TryHold(keys, reply) ? WriteAsync(session, keys, reply) : default;
        }),
        new("scan", -2, static (session, arguments, reply) =>
        {
            if (ScanOptions.Read(arguments, 1, takesType: true, out var problem) is not { } options)
            {
                reply.Error(problem);
                return default;
            }

            if (!session.TryUsePermit())
            {
                return default;
            }

            var keys = options.IsFirst && options.Type is null or Hash ? List(session, options) : [];
            if (!session.TryHold(keys, reply))
            {
                return default;
            }

            reply.Array(2);
            reply.Bulk("0"u8);
            return WriteAsync(session, keys, reply);
        }),
        new("dbsize", 1, static (session, _, reply) =>
        {
            if (session.TryUsePermit())
            {
                reply.Integer(List(session, new ScanOptions(IsFirst: true, null, null)).Count);
            }

            return default;
        }),
    ];

    private static ValueTask Exists(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        var count = 0;
        for (var i = 1; i < arguments.Count; i++)
        {
            if (!session.TryFind(arguments[i], reply, out var hash))
            {
                return default;
            }

            count += hash is null ? 0 : 1;
        }

        reply.Integer(count);
        return default;
    }

    /// <summary>Redis gives the same answer for keys that are not strings.</summary>
    private static ValueTask GetMany(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        for (var i = 1; i < arguments.Count; i++)
        {
            if (!session.TryFind(arguments[i], reply, out _))
            {
                return default;
            }
        }

        reply.Array(arguments.Count - 1);
        for (var i = 1; i < arguments.Count; i++)
        {
            reply.Null();
        }

        return default;
    }

    private static ValueTask TimeLeft(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        if (session.TryFind(arguments[1], reply, out var hash))
        {
            reply.Integer(hash is null ? -2 : -1);
        }

        return default;
    }

    private static List<byte[]> List(RedisSession session, ScanOptions options) =>
        [
            .. session
                .Keys()
                .Select(static key => Encoding.UTF8.GetBytes(key))
                .Where(key => options.Matches(key, session.Deadline)),
        ];

    private static async ValueTask WriteAsync(RedisSession session, List<byte[]> keys, ReplyWriter reply)
    {
        reply.Array(keys.Count);
        foreach (var key in keys)
        {
            reply.Bulk(key);
            await session.Outbox.MakeRoomAsync().ConfigureAwait(false);
        }
    }
}
