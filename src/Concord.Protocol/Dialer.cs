using System.Net;
using System.Net.Sockets;

namespace Concord.Protocol;

/// <summary>
/// Connects to the first address of a host that answers. .NET tries the next address only after the system has given
/// up, which takes minutes. So one dead machine would make a name with several addresses unusable.
/// </summary>
internal static class Dialer
{
    /// <summary>The next address is tried after this time, as RFC 8305 recommends. Earlier attempts continue.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    /// <exception cref="SocketException">The name is unknown, or all its addresses refuse.</exception>
    public static async Task<Socket> ConnectAsync(DnsEndPoint target, CancellationToken cancellation)
    {
        var addresses = IPAddress.TryParse(target.Host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(target.Host, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
        return await FirstAsync(addresses, (address, stop) => OpenAsync(address, target.Port, stop), cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Returns the first connection and disposes all others, or throws the last error.</summary>
    public static async Task<T> FirstAsync<T>(
        IReadOnlyList<IPAddress> addresses,
        Func<IPAddress, CancellationToken, Task<T>> open,
        CancellationToken cancellation
    )
        where T : IDisposable
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (waiting, attempts) = (new Queue<IPAddress>(addresses), new List<Task<T>>());
        try
        {
            while (waiting.Count + attempts.Count > 0)
            {
                cancellation.ThrowIfCancellationRequested();
                if (waiting.TryDequeue(out var address))
                {
                    attempts.Add(open(address, stop.Token));
                }

                var pause = Task.Delay(waiting.Count > 0 ? HeadStart : Timeout.InfiniteTimeSpan, stop.Token);
                if (await Task.WhenAny([.. attempts, pause]).ConfigureAwait(false) is not Task<T> ended)
                {
                    continue;
                }

                attempts.Remove(ended);
                try
                {
                    return await ended.ConfigureAwait(false);
                }
                catch (SocketException) when (waiting.Count + attempts.Count > 0)
                {
                    // Another address may work.
                }
            }

            throw new SocketException((int)SocketError.HostNotFound);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(attempts.Select(CloseAsync)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        static async Task CloseAsync(Task<T> attempt) => (await attempt.ConfigureAwait(false)).Dispose();
    }

    private static async Task<Socket> OpenAsync(IPAddress address, int port, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6 && !Socket.OSSupportsIPv6)
            {
                throw new SocketException((int)SocketError.AddressFamilyNotSupported);
            }

            await socket.ConnectAsync(address, port, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
