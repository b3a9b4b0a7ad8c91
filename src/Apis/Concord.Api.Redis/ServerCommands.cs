using System.Globalization;
using Concord.Settings;

namespace Concord.Api.Redis;

/// <summary>What clients ask about the server before they trust it.</summary>
internal static class ServerCommands
{
    /// <summary>
    /// redis-py caches what it has read only if the server is called redis and has at least this version.
    /// </summary>
    public const string RedisVersion = "7.4.0";

    public static IReadOnlyList<RedisCommand> All { get; } =
    [
        new(
            "info",
            -1,
            static (session, _, reply) =>
            {
                reply.Text(Info(session));
                return default;
            },
            CommandTraits.WithoutData
        ),
        new("config", -2, ConfigCommands.Run, CommandTraits.WithoutData),
        new(
            "command",
            -1,
            static (_, arguments, reply) =>
            {
                if (arguments.Count == 1 || arguments.Is(1, "info") || arguments.Is(1, "list"))
                {
                    reply.Array(0);
                }
                else if (arguments.Is(1, "docs"))
                {
                    reply.Map(0);
                }
                else if (arguments.Is(1, "count"))
                {
                    reply.Integer(CommandTable.Count);
                }
                else
                {
                    reply.Error(RedisCommand.UnknownPart(arguments));
                }

                return default;
            },
            CommandTraits.WithoutData
        ),
    ];

    private static string Info(RedisSession session) =>
        string.Create(
                CultureInfo.InvariantCulture,
                $"""
                # Server
                redis_version:{RedisVersion}
                redis_mode:standalone
                server_name:concord
                concord_version:{ServerVersion.Product}

                # Clients
                connected_clients:{session.Port.Connections}

                # Persistence
                loading:{(session.Port.IsReady ? 0 : 1)}

                # Replication
                role:master
                connected_slaves:0

                """
            )
            .ReplaceLineEndings("\r\n");
}
