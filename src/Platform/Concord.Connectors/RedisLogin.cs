using System.Globalization;
using System.Text;
using Concord.Resp;

namespace Concord.Connectors;

/// <summary>Connects to a Redis and signs in, and explains its refusals.</summary>
internal static class RedisLogin
{
    /// <exception cref="MirrorException">It refuses this user.</exception>
    public static async Task<RespClient> ConnectAsync(RedisAddress address, CancellationToken cancellation)
    {
        var client = new RespClient(
            await StoreSocket
                .ConnectAsync(address.Host, address.Port, address.IsSecure, cancellation)
                .ConfigureAwait(false)
        );
        try
        {
            if (address.Password.Length > 0)
            {
                Require(
                    address,
                    await client
                        .AskAsync(
                            address.User.Length > 0
                                ? ["AUTH", address.User, address.Password]
                                : ["AUTH", address.Password],
                            cancellation
                        )
                        .ConfigureAwait(false)
                );
            }

            if (address.Database != 0)
            {
                Require(
                    address,
                    await client
                        .AskAsync(["SELECT", address.Database.ToString(CultureInfo.InvariantCulture)], cancellation)
                        .ConfigureAwait(false)
                );
            }

            return client;
        }
        catch
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Refuses a Redis that may evict any key. An error now is better than services that lose their settings later.
    /// Hosted services forbid CONFIG, but INFO names the policy too. If both are forbidden, nothing is refused.
    /// </summary>
    /// <exception cref="MirrorException">It removes any key when its memory is full.</exception>
    public static async Task RequireKeepingAsync(
        RedisAddress address,
        RespClient client,
        CancellationToken cancellation
    )
    {
        var policy = await client.AskAsync(["CONFIG", "GET", "maxmemory-policy"], cancellation).ConfigureAwait(false);
        var word = policy.Items is [_, var value]
            ? value.Text
            : PolicyOf(await client.AskAsync(["INFO", "memory"], cancellation).ConfigureAwait(false));
        if (word.StartsWith("allkeys-", StringComparison.Ordinal))
        {
            throw new MirrorException(
                $"{address} evicts keys when its memory is full (maxmemory-policy {word}), including settings.",
                "Set maxmemory-policy to noeviction, or to volatile-lru, which evicts only keys that expire."
            );
        }
    }

    /// <param name="needs">What the user must be allowed to do.</param>
    public static MirrorException Refusal(RedisAddress address, RespValue answer, string needs)
    {
        // Some servers quote a command that they do not know, with the password in it. This text goes to the log and to
        // the list of mirrors.
        var text =
            address.Password.Length > 0
                ? answer.Text.Replace(address.Password, "***", StringComparison.Ordinal)
                : answer.Text;
        return new MirrorException(
            $"{address} refuses: {text}",
            text.Split(' ')[0] switch
            {
                "NOAUTH" => "It asks for a password: write redis://USER:PASSWORD@HOST:PORT.",
                "WRONGPASS" => "Check user and password in the address.",
                "NOPERM" => $"Its user must be allowed to {needs}.",
                "OOM" => "Its memory is full, and nothing was changed. "
                    + "Make room or raise maxmemory. Concord tries again by itself.",
                "MISCONF" => "It cannot save its data to disk, and nothing was changed. "
                    + "Free space on its disk and check its log. Concord tries again by itself.",
                "READONLY" => "This is a replica. Write the address of the master.",
                "WRONGTYPE" =>
                    "There is something else under the same key. Choose another key, or remove it if nobody needs it.",
                "LOADING" => "It has just started. Concord tries again by itself.",
                "MOVED" => "This is a cluster. Write the address of the node that holds the key.",
                "ERR"
                    when text.Contains("without any password", StringComparison.Ordinal)
                        || text.Contains("no password is set", StringComparison.Ordinal) =>
                    "Write the address without a password.",
                "ERR" when text.Contains("'auth'", StringComparison.Ordinal) =>
                    "Redis before version 6 has no users: write redis://:PASSWORD@HOST:PORT.",
                "ERR" when text.Contains("'hset'", StringComparison.Ordinal) => "It needs version 4 or newer.",
                _ => "See its documentation for this answer.",
            }
        );
    }

    private static string PolicyOf(RespValue info)
    {
        var text = info.Bytes.Span;
        var name = "\nmaxmemory_policy:"u8;
        var rest = text.IndexOf(name) is >= 0 and var start ? text[(start + name.Length)..] : default;
        return Encoding.UTF8.GetString(rest.IndexOf((byte)'\r') is >= 0 and var end ? rest[..end] : rest);
    }

    private static void Require(RedisAddress address, RespValue answer)
    {
        if (answer.IsError)
        {
            throw Refusal(address, answer, "use it");
        }
    }
}
