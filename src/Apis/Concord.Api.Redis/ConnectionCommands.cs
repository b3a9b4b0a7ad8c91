using Concord.Resp;
using Concord.Store;

namespace Concord.Api.Redis;

/// <summary>The commands about the connection itself, such as its user and its protocol version.</summary>
internal static class ConnectionCommands
{
    /// <summary>The user for a password without a user name, as in Redis.</summary>
    private const string DefaultUser = "default";

    private const CommandTraits Always =
        CommandTraits.BeforeSignIn | CommandTraits.WhileListening | CommandTraits.WithoutData;

    public static IReadOnlyList<RedisCommand> All { get; } =
    [
        new("ping", -1, Ping, CommandTraits.WhileListening | CommandTraits.WithoutData),
        new(
            "echo",
            2,
            static (_, arguments, reply) =>
            {
                reply.Bulk(arguments[1]);
                return default;
            },
            CommandTraits.WithoutData
        ),
        new(
            "quit",
            -1,
            static (session, _, reply) =>
            {
                reply.Simple("OK"u8);
                session.End();
                return default;
            },
            Always
        ),
        new(
            "reset",
            1,
            static (session, _, reply) =>
            {
                session.Reset();
                reply.Simple("RESET"u8);
                return default;
            },
            Always
        ),
        new("select", 2, Select, CommandTraits.WithoutData),
        new(
            "auth",
            -2,
            static (session, arguments, reply) =>
                arguments.Count switch
                {
                    2 => SignInAsync(session, DefaultUser, arguments.Text(1), reply),
                    3 => SignInAsync(session, arguments.Text(1), arguments.Text(2), reply),
                    _ => Refuse(reply, "ERR syntax error"),
                },
            CommandTraits.BeforeSignIn | CommandTraits.NotInTransaction | CommandTraits.WithoutData
        ),
        new(
            "hello",
            -1,
            Hello,
            CommandTraits.BeforeSignIn | CommandTraits.NotInTransaction | CommandTraits.WithoutData
        ),
        new("client", -2, ClientCommands.Run, CommandTraits.WithoutData),
    ];

    public static ValueTask Refuse(ReplyWriter reply, string error)
    {
        reply.Error(error);
        return default;
    }

    private static ValueTask Ping(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        if (arguments.Count > 2)
        {
            return Refuse(reply, RedisCommand.WrongNumber("ping"));
        }

        if (session.IsListeningOnly)
        {
            reply.Array(2);
            reply.Bulk("pong"u8);
            reply.Bulk(arguments.Count > 1 ? arguments[1] : default);
        }
        else if (arguments.Count > 1)
        {
            reply.Bulk(arguments[1]);
        }
        else
        {
            reply.Simple("PONG"u8);
        }

        return default;
    }

    private static ValueTask Select(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        if (!arguments.TryNumber(1, out var number) || number is < int.MinValue or > int.MaxValue)
        {
            return Refuse(reply, "ERR value is not an integer or out of range");
        }

        if (number != 0)
        {
            return Refuse(reply, "ERR DB index is out of range");
        }

        reply.Simple("OK"u8);
        return default;
    }

    private static async ValueTask SignInAsync(RedisSession session, string user, string password, ReplyWriter reply)
    {
        if (await RefusalAsync(session, user, password).ConfigureAwait(false) is { } refusal)
        {
            reply.Error(refusal);
        }
        else
        {
            reply.Simple("OK"u8);
        }
    }

    /// <summary>Why the user is not signed in, or null.</summary>
    private static async ValueTask<string?> RefusalAsync(RedisSession session, string user, string password) =>
        await session.SignInAsync(user, password).ConfigureAwait(false) switch
        {
            AuthRefusal.None => null,
            AuthRefusal.TooBusy => "ERR Too many sign-ins are waiting. Try again after a pause.",
            AuthRefusal.Unavailable =>
                "ERR The user could not be checked: there is no leader, or it did not answer in time. "
                    + "Try again, or ask another member.",
            _ when user == DefaultUser => "WRONGPASS invalid username-password pair or user is disabled. "
                + "A password without a name is that of the user 'default'.",
            _ => "WRONGPASS invalid username-password pair or user is disabled.",
        };

    /// <summary><c>HELLO [2|3 [AUTH USER PASSWORD] [SETNAME NAME]]</c></summary>
    private static ValueTask Hello(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        var isVersion3 = session.IsVersion3;
        if (arguments.Count > 1)
        {
            if (!arguments.TryNumber(1, out var version))
            {
                return Refuse(reply, "ERR Protocol version is not an integer or out of range");
            }

            if (version is not (2 or 3))
            {
                return Refuse(reply, "NOPROTO unsupported protocol version");
            }

            isVersion3 = version == 3;
        }

        (string User, string Password)? credentials = null;
        string? name = null;
        for (var i = 2; i < arguments.Count; i++)
        {
            if (arguments.Is(i, "auth") && i + 2 < arguments.Count)
            {
                credentials = (arguments.Text(i + 1), arguments.Text(i + 2));
                i += 2;
            }
            else if (arguments.Is(i, "setname") && i + 1 < arguments.Count)
            {
                name = arguments.Text(++i);
                if (ClientCommands.NameProblem(name) is { } problem)
                {
                    return Refuse(reply, problem);
                }
            }
            else
            {
                return Refuse(reply, $"ERR Syntax error in HELLO option '{arguments.Text(i)}'");
            }
        }

        return HelloAsync(session, isVersion3, credentials, name, reply);
    }

    private static async ValueTask HelloAsync(
        RedisSession session,
        bool isVersion3,
        (string User, string Password)? credentials,
        string? name,
        ReplyWriter reply
    )
    {
        if (
            credentials is (var user, var password)
            && await RefusalAsync(session, user, password).ConfigureAwait(false) is { } refusal
        )
        {
            reply.Error(refusal);
            return;
        }

        if (session.Refusal is not null)
        {
            reply.Error(
                "NOAUTH HELLO must be called with the client already authenticated, "
                    + "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
                    + "authenticate the client and select the RESP protocol version at the same time"
            );
            return;
        }

        session.Speak(isVersion3);
        session.Name = name ?? session.Name;
        WriteHello(session, session.Reply);
    }

    private static void WriteHello(RedisSession session, ReplyWriter reply)
    {
        reply.Map(7);
        reply.Bulk("server"u8);
        reply.Bulk("redis"u8);
        reply.Bulk("version"u8);
        reply.Bulk(ServerCommands.RedisVersion);
        reply.Bulk("proto"u8);
        reply.Integer(session.IsVersion3 ? 3 : 2);
        reply.Bulk("id"u8);
        reply.Integer(session.Id);
        reply.Bulk("mode"u8);
        reply.Bulk("standalone"u8);
        reply.Bulk("role"u8);
        reply.Bulk("master"u8);
        reply.Bulk("modules"u8);
        reply.Array(0);
    }
}
