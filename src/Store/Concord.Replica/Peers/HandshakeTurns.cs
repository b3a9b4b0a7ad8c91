using System.Net;
using System.Net.Sockets;

namespace Concord.Replica.Peers;

/// <summary>
/// Limits the threads on which the TLS library works on handshakes. It checks each signature of a chain before it knows
/// whether the chain is trusted, and that can take a second. Hosts take turns, so that one cannot keep members out.
/// </summary>
internal sealed class HandshakeTurns(int count)
{
    private readonly List<(Socket Socket, IPAddress Host)> _waiting = [];
    private int _free = count;

    public int Waiting
    {
        get
        {
            lock (_waiting)
            {
                return _waiting.Count;
            }
        }
    }

    /// <summary>Blocks until the connection has a turn.</summary>
    /// <exception cref="ObjectDisposedException">The socket was closed.</exception>
    public void Enter(Socket socket, IPAddress host)
    {
        lock (_waiting)
        {
            _waiting.Add((socket, host));
            while (!socket.SafeHandle.IsClosed && _waiting.IndexOf((socket, host)) >= _free)
            {
                Monitor.Wait(_waiting);
            }

            _waiting.Remove((socket, host));
            if (socket.SafeHandle.IsClosed)
            {
                Monitor.PulseAll(_waiting);
                throw new ObjectDisposedException(nameof(Socket));
            }

            _free--;
        }
    }

    /// <summary>Ends a turn. The other connections of the host go to the end of the queue.</summary>
    public void Leave(IPAddress host)
    {
        lock (_waiting)
        {
            var own = _waiting.FindAll(one => one.Host.Equals(host));
            _waiting.RemoveAll(one => one.Host.Equals(host));
            _waiting.AddRange(own);
            _free++;
            Monitor.PulseAll(_waiting);
        }
    }

    /// <summary>Ends the waits of closed sockets at once, and not only with the next turn.</summary>
    public void DropClosed()
    {
        lock (_waiting)
        {
            Monitor.PulseAll(_waiting);
        }
    }
}
