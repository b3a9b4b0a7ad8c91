using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Concord.Http.Http2;

/// <summary>
/// Sends the batches of a connection without the copy into Kestrel's pipe. Nothing else may write to the connection, so
/// this is not for TLS. Kestrel still receives from the socket and closes it.
/// </summary>
public sealed class DirectSocket(Socket socket, ConnectionContext connection, Action<int> countSent)
{
    /// <summary>
    /// Sends the batch and empties it. As for a pipe, the result says whether the connection has ended. Call it
    /// without a lock, and only after the previous call has ended.
    /// </summary>
    public async ValueTask<FlushResult> SendAsync(PooledBytes batch)
    {
        try
        {
            SendWhatFits(batch);
            if (!batch.IsEmpty)
            {
                // The client may never read again, and the buffer can be much larger than the rest.
                batch.Shrink();
            }

            while (!batch.IsEmpty)
            {
                // Sending one byte waits for room. The byte is a copy, because a socket keeps its last buffer alive.
                ReadOnlyMemory<byte> first = batch.Span[..1].ToArray();
                Sent(batch, await socket.SendAsync(first).ConfigureAwait(false));
                SendWhatFits(batch);
            }

            return default;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // Kestrel would not notice the end while it has paused receiving.
            batch.Clear();
            connection.Abort(new("The connection to the client has ended.", error));
            return new(isCanceled: false, isCompleted: true);
        }
    }

    private void SendWhatFits(PooledBytes batch)
    {
        // The mode does not affect asynchronous calls, and Kestrel makes no others.
        if (socket.Blocking)
        {
            socket.Blocking = false;
        }

        if (!batch.IsEmpty)
        {
            Sent(batch, socket.Send(batch.Span, SocketFlags.None, out var error));
            if (error is not (SocketError.Success or SocketError.WouldBlock))
            {
                throw new SocketException((int)error);
            }
        }
    }

    private void Sent(PooledBytes batch, int bytes)
    {
        batch.Remove(bytes);
        countSent(bytes);
    }
}
