using System.Net;
using System.Net.Sockets;

namespace Concord.Replica.Peers;

/// <summary>
/// Limits the unfinished TLS handshakes that have sent certificates. The TLS library keeps up to forty times their size
/// outside of the heap, and anybody can send them.
/// </summary>
/// <remarks>
/// A further handshake closes the oldest one of the host that has the most. If it waited instead, a few silent
/// connections could keep members out.
/// </remarks>
internal sealed class LongHandshakes(HandshakeTurns turns)
{
    /// <summary>The first message of a handshake is shorter.</summary>
    internal const int ShortBytes = 4 << 10;

    /// <summary>All other members of a large cluster can connect at the same moment.</summary>
    internal const int CountMax = 16;

    /// <summary>A usual chain is read in one turn. A host that never stops sending must not keep its turn.</summary>
    private const int TurnBytes = 16 << 10;

    private readonly List<(Socket Socket, IPAddress Host)> _sockets = [];

    public HandshakeTurns Turns => turns;

    /// <summary>Returns the stream below TLS. It owns the socket.</summary>
    public Counted Begin(Socket socket) => new(this, turns, socket);

    private void Add(Socket socket, IPAddress host)
    {
        Socket? oldest = null;
        lock (_sockets)
        {
            _sockets.Add((socket, host));
            if (_sockets.Count > CountMax)
            {
                var crowd = _sockets.GroupBy(static one => one.Host).MaxBy(static own => own.Count())!;
                oldest = crowd.First().Socket;
                _sockets.Remove((oldest, crowd.Key));
            }
        }

        oldest?.Dispose();
        turns.DropClosed();
    }

    internal sealed class Counted(LongHandshakes all, HandshakeTurns turns, Socket socket)
        : NetworkStream(socket, ownsSocket: true)
    {
        private readonly IPAddress _host = ((IPEndPoint)socket.RemoteEndPoint!).Address;

        /// <summary>Negative when nothing more is counted.</summary>
        private int _left = ShortBytes;

        /// <summary>0 while the handshake has no turn.</summary>
        private int _readInTurn;
        private bool _hasEnded;

        /// <summary>Call it when the handshake has succeeded or failed.</summary>
        public void EndHandshake()
        {
            (_left, _hasEnded) = (-1, true);
            EndTurn();
            lock (all._sockets)
            {
                all._sockets.Remove((Socket, _host));
            }
        }

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override int Read(Span<byte> buffer)
        {
            try
            {
                // A silent host must not keep its turn. The writes of a handshake are too short to wait.
                if (_readInTurn > 0 && (_readInTurn > TurnBytes || Socket.Available == 0))
                {
                    EndTurn();
                }

                var read = Socket.Receive(buffer);
                if (_left >= 0 && (_left -= read) < 0)
                {
                    all.Add(Socket, _host);
                }

                if (!_hasEnded && read > 0)
                {
                    if (_readInTurn == 0)
                    {
                        turns.Enter(Socket, _host);
                    }

                    _readInTurn += read;
                }

                return read;
            }
            catch (SocketException error)
            {
                throw new IOException(error.Message, error);
            }
        }

        private void EndTurn()
        {
            if (_readInTurn > 0)
            {
                _readInTurn = 0;
                turns.Leave(_host);
            }
        }
    }
}
