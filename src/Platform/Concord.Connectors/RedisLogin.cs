using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Concord.Resp;

namespace Concord.Connectors;

/// <summary>Connects to a Redis and signs in, and explains its refusals.</summary>
internal static class RedisLogin
{
    /// <summary>Connects without signing in. Each connection to a Redis or a Sentinel begins here.</summary>
    public static async Task<RespClient> OpenAsync(
        RedisAddress address,
        (string Host, int Port) node,
        CancellationToken cancellation
    )
    {
        address.RequireHost?.Invoke(node.Host);
        Stream stream;
        try
        {
            stream = await StoreSocket.ConnectAsync(node.Host, node.Port, cancellation).ConfigureAwait(false);
        }
        catch (SocketException error) when (!address.Servers.Contains(node))
        {
            throw new MirrorException(
                $"{address} names {StoreUrl.Show([node])}, which cannot be reached: {error.Message.TrimEnd('.')}.",
                "Wait for the failover, or let Redis announce addresses that Concord can reach.",
                error
            )
            {
                IsTransient = true,
            };
        }

        if (address.IsSecure)
        {
            stream = await StoreTlsStream
                .OpenAsync(stream, node, address.Servers, address.Tls, cancellation)
                .ConfigureAwait(false);
        }

        return new(stream) { Node = node };
    }

    /// <param name="verify">Throws if this is the wrong server.</param>
    /// <exception cref="MirrorException">It refuses this user.</exception>
    public static async Task<RespClient> ConnectAsync(
        RedisAddress address,
        (string Host, int Port) node,
        CancellationToken cancellation,
        Func<RespClient, CancellationToken, Task>? verify = null
    )
    {
        var client = await OpenAsync(address, node, cancellation).ConfigureAwait(false);
        try
        {
            var commands = SignIn(address);
            if (address.Database != 0)
            {
                commands.Add(["SELECT", address.Database.ToString(CultureInfo.InvariantCulture)]);
            }

            foreach (var command in commands)
            {
                if (await client.AskAsync(command, cancellation).ConfigureAwait(false) is { IsError: true } answer)
                {
                    throw Refusal(address, answer, "use it");
                }
            }

            if (verify is not null)
            {
                await verify(client, cancellation).ConfigureAwait(false);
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

    /// <summary>The commands that sign in; none without a password.</summary>
    public static List<IReadOnlyList<string>> SignIn(RedisAddress address)
    {
        string[] auth = address.User.Length > 0 ? ["AUTH", address.User, address.Password] : ["AUTH", address.Password];
        return address.Password.Length > 0 ? [auth] : [];
    }

    public static string? CodeOf(RespValue answer) => answer.IsError ? answer.Text.Split(' ')[0] : null;

    /// <summary>
    /// Some servers quote a command that they do not know, with the password in it. This text goes to the log and to
    /// the list of mirrors.
    /// </summary>
    public static string TextOf(RedisAddress address, RespValue answer) =>
        address.Password.Length > 0
            ? answer.Text.Replace(address.Password, "***", StringComparison.Ordinal)
            : answer.Text;

    /// <param name="needs">What the user must be allowed to do.</param>
    public static MirrorException Refusal(RedisAddress address, RespValue answer, string needs)
    {
        var (code, text) = (CodeOf(answer), TextOf(address, answer));
        var user = address.User.Length > 0 ? address.User : "default";
        return new MirrorException(
            $"{address} refuses: {text.TrimEnd('.', ' ')}.",
            code switch
            {
                "NOAUTH" => "It asks for a password: write redis://USER:PASSWORD@HOST:PORT.",
                "WRONGPASS" => "Check user and password in the address.",
                "NOPERM" or "ERR" when text.Split("permissions to run the '") is [_, var rest] =>
                    $"Allow the command: ACL SETUSER {user} +{rest.Split('\'')[0]}.",
                "ERR" when text.Contains("can't run this command", StringComparison.Ordinal) =>
                    $"Allow the commands of the scripts: ACL SETUSER {user} +@hash +@stream +del +unlink.",
                "NOPERM" => $"Its user must be allowed to {needs}.",
                "OOM" => "Its memory is full, and nothing was changed. "
                    + "Make room or raise maxmemory. Concord tries again by itself.",
                "MISCONF" => "It cannot save its data to disk, and nothing was changed. "
                    + "Free space on its disk and check its log. Concord tries again by itself.",
                "READONLY" when address.Master is not null => "Wait for the end of the failover.",
                "READONLY" => $"This is a replica. Write the address of the master, or {RedisAddress.SentinelForm}.",
                "CLUSTERDOWN" => "Wait for the end of the failover, or run 'redis-cli --cluster check'.",
                "NOREPLICAS" => "It has fewer replicas than min-replicas-to-write. Bring one back.",
                "WRONGTYPE" =>
                    "There is something else under the same key. Choose another key, or remove it if nobody needs it.",
                "LOADING" => "It has just started. Concord tries again by itself.",
                "MOVED" or "ASK" => "The node that holds the key announces no address. Set cluster-announce-hostname.",
                "ERR" when text.Contains("SELECT is not allowed", StringComparison.Ordinal) =>
                    "A cluster has only one database. Write the address without a number.",
                "ERR"
                    when text.Contains("without any password", StringComparison.Ordinal)
                        || text.Contains("no password is set", StringComparison.Ordinal) =>
                    "Write the address without a password.",
                "ERR" when text.Contains("'auth'", StringComparison.Ordinal) =>
                    "Redis before version 6 has no users: write redis://:PASSWORD@HOST:PORT.",
                "ERR" when text.Contains("'hset'", StringComparison.Ordinal) => "It needs version 4 or newer.",
                "ERR" when text.Contains("unknown command", StringComparison.Ordinal) =>
                    $"If this is a Sentinel, write {RedisAddress.SentinelForm}.",
                _ => "See its documentation for this answer.",
            }
        )
        {
            IsTransient =
                code is "LOADING" or "CLUSTERDOWN" or "NOREPLICAS" or "BUSY"
                || (code == "READONLY" && address.Master is not null),
        };
    }

    private static string PolicyOf(RespValue info)
    {
        var text = info.Bytes.Span;
        var name = "\nmaxmemory_policy:"u8;
        var rest = text.IndexOf(name) is >= 0 and var start ? text[(start + name.Length)..] : default;
        return Encoding.UTF8.GetString(rest.IndexOf((byte)'\r') is >= 0 and var end ? rest[..end] : rest);
    }
}
