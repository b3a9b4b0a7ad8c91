using System.Collections.Frozen;
using System.Text;

namespace Concord.Api.Redis;

/// <summary>All supported commands, and the errors for the others.</summary>
internal static class CommandTable
{
    /// <summary>No command has a longer name.</summary>
    private const int NameBytesMax = 32;

    private static readonly FrozenDictionary<string, RedisCommand> All = (
        (IEnumerable<RedisCommand>)
            [
                .. HashCommands.All,
                .. KeyCommands.All,
                .. ConnectionCommands.All,
                .. ListeningCommands.All,
                .. TransactionCommands.All,
                .. ServerCommands.All,
            ]
    ).ToFrozenDictionary(static command => command.Name, StringComparer.OrdinalIgnoreCase);

    private static readonly FrozenDictionary<string, RedisCommand>.AlternateLookup<ReadOnlySpan<char>> ByName =
        All.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>
    /// Commands that write in Redis. The refusal says how to publish here. It is not READONLY, because a former master
    /// gives that answer, and clients would look for another master.
    /// </summary>
    private static readonly FrozenSet<string> Writing = (
        (IEnumerable<string>)
            [
                "append",
                "copy",
                "decr",
                "decrby",
                "del",
                "eval",
                "evalsha",
                "expire",
                "expireat",
                "flushall",
                "flushdb",
                "getdel",
                "getex",
                "getset",
                "hdel",
                "hexpire",
                "hincrby",
                "hincrbyfloat",
                "hmset",
                "hset",
                "hsetnx",
                "incr",
                "incrby",
                "incrbyfloat",
                "lpop",
                "lpush",
                "lset",
                "mset",
                "msetnx",
                "persist",
                "pexpire",
                "pexpireat",
                "psetex",
                "publish",
                "rename",
                "renamenx",
                "restore",
                "rpop",
                "rpush",
                "sadd",
                "set",
                "setex",
                "setnx",
                "setrange",
                "srem",
                "swapdb",
                "unlink",
                "xadd",
                "zadd",
                "zrem",
            ]
    ).ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    public static int Count => All.Count;

    public static RedisCommand? Find(ReadOnlySpan<byte> name)
    {
        if (name.Length > NameBytesMax)
        {
            return null;
        }

        Span<char> text = stackalloc char[name.Length];
        for (var i = 0; i < name.Length; i++)
        {
            text[i] = (char)name[i];
        }

        return ByName.TryGetValue(text, out var command) ? command : null;
    }

    public static string Unknown(Arguments arguments)
    {
        var name = arguments.Text(0);
        if (Writing.Contains(name))
        {
            return $"NOPERM '{name.ToLowerInvariant()}' would write, but settings are read-only here. "
                + $"Change them with 'concord config put APP/ENV KEY=VALUE' and "
                + $"'concord config publish APP/ENV -m REASON', or in the console.";
        }

        var text = new StringBuilder($"ERR unknown command '{RedisCommand.Shorten(name)}', with args beginning with: ");
        for (var i = 1; i < arguments.Count && text.Length < 256; i++)
        {
            text.Append('\'').Append(RedisCommand.Shorten(arguments.Text(i))).Append("' ");
        }

        return text.ToString();
    }
}
