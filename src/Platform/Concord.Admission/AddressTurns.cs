using System.Net;
using System.Net.Sockets;

namespace Concord.Admission;

/// <summary>
/// Tries the addresses of a name in turns, so that a silent one does not take all the time of the caller. Only one
/// attempt runs at a time, because the callers count one socket for each connection.
/// </summary>
public static class AddressTurns
{
    /// <summary>This is enough for a round trip between continents. It doubles for each later turn.</summary>
    private static readonly TimeSpan FirstTurn = TimeSpan.FromMilliseconds(500);

    /// <exception cref="SocketException">There is no address, or all addresses refuse.</exception>
    public static async ValueTask<T> ConnectAsync<T>(
        IEnumerable<IPAddress> addresses,
        Func<IPAddress, CancellationToken, ValueTask<T>> open,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(open);
        var waiting = new Queue<(IPAddress, TimeSpan)>(addresses.Select(static address => (address, FirstTurn)));
        while (waiting.TryDequeue(out var next))
        {
            var (address, limit) = next;
            if (waiting.Count == 0)
            {
                return await open(address, cancellation).ConfigureAwait(false);
            }

            using var turn = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            turn.CancelAfter(limit);
            try
            {
                return await open(address, turn.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                waiting.Enqueue((address, limit * 2));
            }
            catch (SocketException error) when (error.SocketErrorCode != SocketError.OperationAborted)
            {
                // Another address may work.
            }
        }

        throw new SocketException((int)SocketError.HostNotFound);
    }
}
