using System.Net.Sockets;

namespace Concord.Replica.Peers;

/// <summary>
/// Limits the unfinished TLS handshakes that have sent certificates. The TLS library keeps up to forty times their size
/// outside of the heap, and anybody can send them.
/// </summary>
/// <remarks>
/// A further handshake closes the oldest one. If it waited instead, a few silent connections could keep members out. A
/// member needs its place only for milliseconds.
/// </remarks>
internal sealed class LongHandshakes
{
    /// <summary>The first message of a handshake is shorter.</summary>
    internal const int ShortBytes = 4 << 10;

    /// <summary>All other members of a large cluster can connect at the same moment.</summary>
    internal const int CountMax = 16;

    private readonly List<Socket> _sockets = [];

    /// <summary>Returns the stream below TLS. It owns the socket.</summary>
    public Counted Begin(Socket socket) => new(this, socket);

    private void Add(Socket socket)
    {
        Socket? oldest = null;
        lock (_sockets)
        {
            _sockets.Add(socket);
            if (_sockets.Count > CountMax)
            {
                oldest = _sockets[0];
                _sockets.RemoveAt(0);
            }
        }

        oldest?.Dispose();
    }

    internal sealed class Counted(LongHandshakes all, Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        /// <summary>Negative when nothing more is counted.</summary>
        private int _left = ShortBytes;

        /// <summary>Call it when the handshake has succeeded or failed.</summary>
        public void EndHandshake()
        {
            _left = -1;
            lock (all._sockets)
            {
                all._sockets.Remove(Socket);
            }
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            try
            {
                var read = Socket.Receive(buffer);
                if (_left >= 0 && (_left -= read) < 0)
                {
                    all.Add(Socket);
                }

                return read;
            }
            catch (SocketException error)
            {
                throw new IOException(error.Message, error);
            }
        }
    }
}
