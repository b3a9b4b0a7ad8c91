using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>CLIENT and its subcommands.</summary>
internal static class ClientCommands
{
    /// <summary>Clients name their connections after a host, a service or a process.</summary>
    private const int NameCharactersMax = 256;

    public static ValueTask Run(RedisSession session, Arguments arguments, ReplyWriter reply)
    {
        var count = arguments.Count;
        switch (arguments.Text(1).ToLowerInvariant())
        {
            case "id" when count == 2:
                reply.Integer(session.Id);
                break;
            case "getname" when count == 2:
                if (session.Name.Length > 0)
                {
                    reply.Bulk(session.Name);
                }
                else
                {
                    reply.Null();
                }

                break;
            case "setname" when count == 3:
                if (NameProblem(arguments.Text(2)) is { } problem)
                {
                    return ConnectionCommands.Refuse(reply, problem);
                }

                session.Name = arguments.Text(2);
                reply.Simple("OK"u8);
                break;
            case "setinfo" when count == 4:
                // The name and version of the client's library. Nothing here needs them.
                reply.Simple("OK"u8);
                break;
            case "tracking" when count >= 3:
                return TrackingCommands.Track(session, arguments, reply);
            case "caching" when count == 3:
                return TrackingCommands.Caching(session, arguments, reply);
            case "getredir" when count == 2:
                reply.Integer(TrackingCommands.Redirection(session.Tracking));
                break;
            case "trackinginfo" when count == 2:
                TrackingCommands.WriteInfo(session.Tracking, reply);
                break;
            case "id" or "getname" or "setname" or "setinfo" or "tracking" or "caching" or "getredir" or "trackinginfo":
                return ConnectionCommands.Refuse(
                    reply,
                    RedisCommand.WrongNumber($"client|{arguments.Text(1).ToLowerInvariant()}")
                );
            default:
                return ConnectionCommands.Refuse(reply, RedisCommand.UnknownPart(arguments));
        }

        return default;
    }

    public static string? NameProblem(string name) =>
        name.Length > NameCharactersMax ? $"ERR Client names have at most {NameCharactersMax} characters."
        : name.Any(static one => one is < '!' or > '~')
            ? "ERR Client names cannot contain spaces, newlines or special characters."
        : null;
}
