using System.Net.Sockets;
using Concord.Resp;

namespace Concord.Connectors;

/// <summary>Finds the Redis that gets the first command of a connection.</summary>
internal abstract class RedisLocator
{
    /// <summary>The timeout for one of several servers. An engine's request then has time to try another one.</summary>
    private static readonly TimeSpan AttemptLimit = TimeSpan.FromSeconds(2);

    /// <summary>The server that has answered last, or the next one to try.</summary>
    private volatile int _next;

    public abstract Task<RespClient> ConnectAsync(CancellationToken cancellation);

    /// <summary>Whether another server has replaced this one, which may not know that yet.</summary>
    public virtual ValueTask<bool> IsReplacedAsync((string Host, int Port) node, CancellationToken cancellation) =>
        new(false);

    /// <summary>Begins the next search at another server, because this one may be cut off from the others.</summary>
    public void Advance() => _next++;

    protected static bool IsFailure(Exception error) =>
        error
            is MirrorException
                or IOException
                or SocketException
                or RespProtocolException
                or OperationCanceledException;

    /// <summary>Tries each server once, until one succeeds.</summary>
    protected async Task<T> FirstAsync<T>(
        IReadOnlyList<(string Host, int Port)> servers,
        Func<(string Host, int Port), CancellationToken, Task<T>> attempt,
        CancellationToken cancellation
    )
    {
        var failures = new Dictionary<(string Host, int Port), Exception>();
        foreach (var index in Enumerable.Range(_next, servers.Count).Select(number => number % servers.Count))
        {
            if (failures.ContainsKey(servers[index]))
            {
                continue;
            }

            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            limit.CancelAfter(servers.Count > 1 ? AttemptLimit : Timeout.InfiniteTimeSpan);
            try
            {
                var result = await attempt(servers[index], limit.Token).ConfigureAwait(false);
                _next = index;
                return result;
            }
            catch (Exception error) when (IsFailure(error))
            {
                _next = index + 1;
                cancellation.ThrowIfCancellationRequested();
                failures[servers[index]] =
                    error is OperationCanceledException ? new SocketException((int)SocketError.TimedOut) : error;
            }
        }

        // A refusal says more than a server that is down.
        throw servers.Select(server => failures[server]).OfType<MirrorException>().FirstOrDefault()
            ?? failures[servers[0]];
    }
}
