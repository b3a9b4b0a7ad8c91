using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>The commands for channels. Each name gets a separate answer.</summary>
internal static class ListeningCommands
{
    private const CommandTraits Traits =
        CommandTraits.WhileListening | CommandTraits.NotInTransaction | CommandTraits.WithoutData;

    public static IReadOnlyList<RedisCommand> All { get; } =
    [
        new(
            "subscribe",
            -2,
            static (session, arguments, reply) =>
                Change(session, arguments, reply, "subscribe", isPattern: false, begins: true),
            Traits
        ),
        new(
            "psubscribe",
            -2,
            static (session, arguments, reply) =>
                Change(session, arguments, reply, "psubscribe", isPattern: true, begins: true),
            Traits
        ),
        new(
            "unsubscribe",
            -1,
            static (session, arguments, reply) =>
                Change(session, arguments, reply, "unsubscribe", isPattern: false, begins: false),
            Traits
        ),
        new(
            "punsubscribe",
            -1,
            static (session, arguments, reply) =>
                Change(session, arguments, reply, "punsubscribe", isPattern: true, begins: false),
            Traits
        ),
    ];

    private static ValueTask Change(
        RedisSession session,
        Arguments arguments,
        ReplyWriter reply,
        string verb,
        bool isPattern,
        bool begins
    )
    {
        IReadOnlyList<byte[]> names =
            arguments.Count > 1 ? arguments.Keep()[1..] : session.Subscriptions.Names(isPattern);
        if (begins && names.Any(static name => name.Length > Subscriptions.NameBytesMax))
        {
            reply.Error($"ERR a channel's name has at most {Subscriptions.NameBytesMax} bytes");
            return default;
        }

        foreach (var name in names)
        {
            var count = session.Subscriptions.Change(name, isPattern, begins);
            if (count < 0)
            {
                reply.Error(
                    $"ERR a connection listens to at most {Subscriptions.CountMax} channels and patterns, "
                        + $"with {Subscriptions.AllBytesMax} bytes together; one pattern can stand for many channels"
                );

                // The earlier names of this command stay subscribed.
                break;
            }

            reply.Push(3);
            reply.Bulk(verb);
            reply.Bulk(name);
            reply.Integer(count);
        }

        if (names.Count == 0)
        {
            // The client was not subscribed to anything. It still expects an answer.
            reply.Push(3);
            reply.Bulk(verb);
            reply.Null();
            reply.Integer(session.Subscriptions.Count);
        }

        session.ListenIfNeeded();
        return default;
    }
}
