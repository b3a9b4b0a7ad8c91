using Concord.Resp;

namespace Concord.Api.Redis;

[Flags]
internal enum CommandTraits
{
    None = 0,

    /// <summary>Clients may use it before they sign in.</summary>
    BeforeSignIn = 1,

    /// <summary>The command is not allowed between MULTI and EXEC.</summary>
    NotInTransaction = 2,

    /// <summary>
    /// Clients of version 2 may send it after they have subscribed to channels. They could not distinguish the answers
    /// to other commands from messages.
    /// </summary>
    WhileListening = 4,

    /// <summary>The command also works while this member has not caught up.</summary>
    WithoutData = 8,
}

/// <summary>Writes exactly one answer. Commands that subscribe or unsubscribe write one for each name.</summary>
internal delegate ValueTask RunCommand(RedisSession session, Arguments arguments, ReplyWriter reply);

/// <param name="Name">In lower case.</param>
/// <param name="Arity">The number of arguments, including the name. A negative number means at least that many.</param>
internal sealed record RedisCommand(string Name, int Arity, RunCommand Run, CommandTraits Traits = CommandTraits.None)
{
    public static string WrongNumber(string name) => $"ERR wrong number of arguments for '{name}' command";

    /// <summary>The error for an unknown subcommand.</summary>
    public static string UnknownPart(Arguments arguments) =>
        $"ERR unknown subcommand '{Shorten(arguments.Text(1))}'. Try {arguments.Text(0).ToUpperInvariant()} HELP.";

    public bool Takes(int count) => Arity >= 0 ? count == Arity : count >= -Arity;

    /// <summary>Redis shows the same number of characters of an unknown word.</summary>
    public static string Shorten(string text) => text.Length <= 128 ? text : text[..128];
}
