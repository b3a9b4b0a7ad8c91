using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>
/// MULTI, EXEC and WATCH. Many clients send each pipeline as a transaction. All commands of a transaction read one
/// state, so the client sees several applications as one release has left them.
/// </summary>
internal static class TransactionCommands
{
    public static IReadOnlyList<RedisCommand> All { get; } =
    [
        new("watch", -2, Watch),
        new(
            "unwatch",
            1,
            static (session, _, reply) =>
            {
                session.Watched.Take();
                reply.Simple("OK"u8);
                return default;
            },
            CommandTraits.WithoutData
        ),
        new(
            "multi",
            1,
            static (session, _, reply) =>
            {
                if (session.Transaction is not null)
                {
                    reply.Error("ERR MULTI calls can not be nested");
                    return default;
                }

                session.Transaction = new();
                reply.Simple("OK"u8);
                return default;
            },
            CommandTraits.WithoutData
        ),
        new("exec", 1, static (session, _, reply) => session.ExecuteAsync(reply), CommandTraits.WithoutData),
        new(
            "discard",
            1,
            static (session, _, reply) =>
            {
                if (session.Transaction is null)
                {
                    reply.Error("ERR DISCARD without MULTI");
                    return default;
                }

                session.Transaction = null;
                session.Watched.Take();
                reply.Simple("OK"u8);
                return default;
            },
            CommandTraits.WithoutData
        ),
    ];

    /// <summary>The next transaction runs only if these keys have not changed.</summary>
    private static ValueTask Watch(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        if (session.Transaction is not null)
        {
            return ConnectionCommands.Refuse(reply, "ERR WATCH inside MULTI is not allowed");
        }

        for (var i = 1; i < arguments.Count; i++)
        {
            if (!session.TryFind(arguments[i], reply, out var hash))
            {
                return default;
            }

            if (!session.Watched.TryAdd(arguments[i], RedisSession.VersionOf(hash)))
            {
                return ConnectionCommands.Refuse(
                    reply,
                    $"ERR a transaction watches at most {WatchedKeys.CountMax} keys; watch those that it depends on"
                );
            }
        }

        reply.Simple("OK"u8);
        return default;
    }
}

/// <summary>The commands since MULTI.</summary>
internal sealed class Transaction
{
    /// <summary>
    /// The number of commands that may wait for EXEC. It equals the number of arguments that one command may have.
    /// </summary>
    private const int CommandsMax = 20_000;

    /// <summary>Enough for that many short commands.</summary>
    private const int BytesMax = 4 * 1024 * 1024;

    /// <summary>
    /// Memory for each argument in addition to its bytes, and for each command in addition to its arguments. Empty ones
    /// need it too.
    /// </summary>
    private const int ArgumentBytes = 32;

    private const int CommandBytes = 64;

    private readonly List<(RedisCommand Command, byte[][] Arguments)> _commands = [];

    /// <summary>What they take in memory.</summary>
    public long Bytes { get; private set; }

    public IReadOnlyList<(RedisCommand Command, byte[][] Arguments)> Commands => _commands;

    /// <summary>One of the commands was refused, so none is run.</summary>
    public bool HasFailed { get; set; }

    /// <summary>False if it does not fit any more.</summary>
    public bool TryAdd(RedisCommand command, Arguments arguments)
    {
        var bytes = CommandBytes + ((long)ArgumentBytes * arguments.Count);
        for (var i = 0; i < arguments.Count; i++)
        {
            bytes += arguments[i].Length;
        }

        if (_commands.Count >= CommandsMax || Bytes + bytes > BytesMax)
        {
            return false;
        }

        Bytes += bytes;
        _commands.Add((command, arguments.Keep()));
        return true;
    }
}
