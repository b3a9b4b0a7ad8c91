using System.Net;
using System.Net.Sockets;
using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>Accepts connections on the peer addresses. Each connection has its own thread.</summary>
internal sealed class PeerListener : IDisposable
{
    /// <summary>
    /// Two connections for each member of the largest cluster, and some for questions. More than this is a mistake or
    /// an attack.
    /// </summary>
    public const int ConnectionsMax = 256;

    /// <summary>An answer can take tens of megabytes, and inquiries pile up while this process is paused.</summary>
    public const int InquiriesMax = 2;

    /// <summary>The pause after a failed accept, for example when there was no file descriptor left.</summary>
    private static readonly TimeSpan AcceptRetry = TimeSpan.FromMilliseconds(100);

    private readonly PeerOptions _options;
    private readonly Action<MemberId, PeerConnection> _snapshot;
    private readonly PeerLog _events;
    private readonly List<(Socket Socket, Thread Thread)> _listeners = [];
    private readonly Dictionary<Thread, Accepted> _connections = [];
    private readonly Dictionary<Thread, MemberId> _members = [];
    private readonly Lock _lock = new();
    private readonly ManualResetEventSlim _stopped = new();
    private readonly SemaphoreSlim _inquiries = new(InquiriesMax);

    /// <summary>Set before the first connection is accepted.</summary>
    private IPeerHost _network = null!;

    private long _lastNumber;

    /// <param name="snapshot">Receives a snapshot from a connection, on its thread.</param>
    /// <exception cref="SocketException">An address cannot be bound.</exception>
    public PeerListener(PeerOptions options, Action<MemberId, PeerConnection> snapshot, PeerLog events)
    {
        _options = options;
        _snapshot = snapshot;
        _events = events;
        try
        {
            foreach (var url in options.ListenUrls)
            {
                Bind(url);
            }
        }
        catch
        {
            _listeners.ForEach(listener => listener.Socket.Dispose());
            throw;
        }

        Endpoints = [.. _listeners.Select(listener => (IPEndPoint)listener.Socket.LocalEndPoint!)];
    }

    /// <param name="Number">A later connection has a higher number.</param>
    private sealed record Accepted(Socket Socket, IPEndPoint From, long Number);

    /// <summary>The bound addresses with their actual ports.</summary>
    public IReadOnlyList<IPEndPoint> Endpoints { get; }

    public void Start(IPeerHost network)
    {
        _network = network;
        foreach (var (_, thread) in _listeners)
        {
            thread.Start();
        }

        _events.Listening(string.Join(' ', Endpoints));
    }

    public void Dispose()
    {
        Thread[] threads;
        lock (_lock)
        {
            _stopped.Set();
            foreach (var (socket, _) in _listeners)
            {
                socket.Dispose();
            }

            foreach (var connection in _connections.Values)
            {
                connection.Socket.Dispose();
            }

            threads = [.. _connections.Keys, .. _listeners.Select(listener => listener.Thread)];
        }

        foreach (var thread in threads.Where(thread => (thread.ThreadState & ThreadState.Unstarted) == 0))
        {
            thread.Join();
        }

        _stopped.Dispose();
        _inquiries.Dispose();
    }

    /// <inheritdoc cref="IPeerTransport.Close"/>
    public void Close(IReadOnlySet<MemberId> members)
    {
        lock (_lock)
        {
            foreach (var (thread, member) in _members)
            {
                if (members.Contains(member) && _connections.TryGetValue(thread, out var connection))
                {
                    connection.Socket.Dispose();
                }
            }
        }
    }

    private void Bind(Uri url)
    {
        if (url.Host != "localhost")
        {
            Bind(IPAddress.Parse(url.DnsSafeHost), url.Port);
            return;
        }

        Bind(IPAddress.Loopback, url.Port);
        try
        {
            Bind(IPAddress.IPv6Loopback, url.Port);
        }
        catch (SocketException error)
            when (!Socket.OSSupportsIPv6 || error.SocketErrorCode == SocketError.AddressNotAvailable)
        {
            // IPv6 is switched off, as in many containers.
        }
    }

    private void Bind(IPAddress address, int port)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // [::] includes IPv4, as on the other ports. But that would collide with another address on the same port.
            if (address.Equals(IPAddress.IPv6Any) && _options.ListenUrls.Count(url => url.Port == port) == 1)
            {
                socket.DualMode = true;
            }

            socket.Bind(new IPEndPoint(address, port));
            socket.Listen();
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        _listeners.Add((socket, new Thread(() => Accept(socket)) { IsBackground = true, Name = "concord peer port" }));
    }

    private void Accept(Socket listener)
    {
        while (!_stopped.IsSet)
        {
            try
            {
                Begin(listener.Accept(), listener);
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                if (!_stopped.IsSet)
                {
                    _events.CannotAccept(error.Message);
                    _stopped.Wait(AcceptRetry);
                }
            }
        }
    }

    private void Begin(Socket socket, Socket listener)
    {
        var from = (IPEndPoint)socket.RemoteEndPoint!;
        MakeRoom(from.Address, listener);
        lock (_lock)
        {
            if (_stopped.IsSet)
            {
                socket.Dispose();
                return;
            }

            if (_connections.Count >= ConnectionsMax)
            {
                socket.Dispose();
                _events.Refused(from.ToString(), $"the peer port already has {ConnectionsMax} connections");
                return;
            }

            var thread = new Thread(() => Serve(socket, from.ToString()))
            {
                IsBackground = true,
                Name = "concord peer",
            };
            _connections.Add(thread, new(socket, from, ++_lastNumber));
            try
            {
                thread.Start();
            }
            catch (OutOfMemoryException error)
            {
                // The system has no thread left. The other side tries again.
                _connections.Remove(thread);
                socket.Dispose();
                _events.CannotAccept(error.Message);
            }
        }
    }

    /// <summary>
    /// If all places are taken, this closes a connection that has not sent its hello. It is the oldest one of the host
    /// that has the most. Otherwise a host without a certificate could keep members out with unfinished handshakes.
    /// </summary>
    /// <remarks>
    /// That takes milliseconds, and thousands of connections can wait in the system's queue. A member behind them would
    /// always time out. So while others wait, a host gets room only if it has less than half as many as that host.
    /// </remarks>
    private void MakeRoom(IPAddress host, Socket listener)
    {
        KeyValuePair<Thread, Accepted> displaced;
        lock (_lock)
        {
            if (_connections.Count < ConnectionsMax)
            {
                return;
            }

            var hosts = _connections
                .Where(one => !_members.ContainsKey(one.Key))
                .ToLookup(static one => one.Value.From.Address);
            var crowd = hosts.MaxBy(static one => one.Count());
            if (crowd is null || (2 * hosts[host].Count() >= crowd.Count() && AreOthersWaiting(listener)))
            {
                return;
            }

            displaced = crowd.MinBy(static one => one.Value.Number);
            displaced.Value.Socket.Dispose();
        }

        _events.Displaced(displaced.Value.From.ToString(), ConnectionsMax);

        // Its thread ends at once, or after its turn. Waiting for it keeps the number of threads within the limit.
        _options.Tls?.DropClosed();
        displaced.Key.Join();
    }

    private bool AreOthersWaiting(Socket listener) => !_stopped.IsSet && listener.Poll(0, SelectMode.SelectRead);

    private void Serve(Socket socket, string address)
    {
        try
        {
            using var connection = PeerConnection.Accept(socket, address, _options);
            Serve(connection, address);
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            if (!_stopped.IsSet)
            {
                _events.Refused(address, error.Message);
            }
        }
        finally
        {
            lock (_lock)
            {
                _connections.Remove(Thread.CurrentThread);
                _members.Remove(Thread.CurrentThread);
            }
        }
    }

    private void Serve(PeerConnection connection, string address)
    {
        if (!connection.Reader.TryRead(out var first, PeerHello.BytesMax))
        {
            return;
        }

        var hello = PeerHello.Decode(first);
        lock (_lock)
        {
            // The member is recorded before the check. So if it is removed at this moment, its connection is either
            // refused or closed.
            _members[Thread.CurrentThread] = hello.From;
        }

        if (hello.Lane != PeerConnectionKind.Inquiry)
        {
            Answer(connection, hello, address);
            return;
        }

        _inquiries.Wait();
        try
        {
            if (!connection.IsClosed)
            {
                Answer(connection, hello, address);
            }
        }
        finally
        {
            _inquiries.Release();
        }
    }

    private void Answer(PeerConnection connection, PeerHello hello, string address)
    {
        var frame = new FrameBuffer();
        var lane = _network.Greet(hello, address, frame);
        if (lane == PeerConnectionKind.Messages)
        {
            Receive(connection, hello.From, frame);
            return;
        }

        connection.Send(frame);
        if (lane == PeerConnectionKind.Snapshot)
        {
            _snapshot(hello.From, connection);
        }
    }

    private void Receive(PeerConnection connection, MemberId from, FrameBuffer welcome)
    {
        var reason = "it was closed";
        try
        {
            connection.Send(welcome);
            connection.ReadWithoutTimeout();
            while (_network.Receive(from, connection.Reader)) { }
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException)
        {
            reason = error.Message;
        }

        if (!_stopped.IsSet)
        {
            _network.Ended(from, reason);
        }
    }
}
