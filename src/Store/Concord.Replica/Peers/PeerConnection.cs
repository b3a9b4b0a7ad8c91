using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Concord.Replica.Peers;

/// <summary>The other member refused this connection and gave the reason.</summary>
internal sealed class PeerRefusedException(PeerRefusal refusal, string text) : IOException(text)
{
    public PeerRefusal Refusal { get; } = refusal;
}

/// <summary>
/// A connection to another member. Its calls block, because each connection has its own thread, and waking that thread
/// is faster than taking one from the pool. Disposing it from another thread ends a blocked call.
/// </summary>
internal sealed class PeerConnection : IDisposable
{
    private readonly Socket _socket;

    /// <summary>Null for a connection that was accepted.</summary>
    private SendingStream? _sending;

    private PeerConnection(Socket socket, Stream stream)
    {
        _socket = socket;
        Stream = stream;
        Reader = new(stream);
    }

    public Stream Stream { get; }

    /// <summary>The protocol version of the messages that the connecting side may send.</summary>
    public int Version { get; private set; }

    /// <inheritdoc cref="PeerWelcome.Release"/>
    public string Release { get; private set; } = "";

    public FrameReader Reader { get; }

    /// <summary>Connects and sends the hello. If the host has several addresses, it tries them in order.</summary>
    /// <exception cref="PeerRefusedException">The other member refused the connection.</exception>
    /// <exception cref="SocketException">The member cannot be reached. <see cref="SocketError.ConnectionRefused"/>
    /// means that the host runs and the process does not.</exception>
    /// <exception cref="IOException">The connection broke, or another program answers at the address.</exception>
    public static PeerConnection Open(Uri url, PeerHello hello, PeerOptions options, CancellationToken cancellation)
    {
        var socket = Connect(url, options.ConnectTimeout, cancellation);
        using var ending = cancellation.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket);
        try
        {
            Tune(socket, options.HandshakeTimeout);
            var sending = new SendingStream(socket);
            var stream = options.Tls?.Connect(sending, url.DnsSafeHost) ?? sending;
            var connection = new PeerConnection(socket, stream) { _sending = sending };
            var frame = new FrameBuffer();
            hello.Encode(frame);
            stream.Write(frame.Written);
            var welcome = PeerWelcome.Read(connection.Reader);
            if (welcome.Release.Length == 0 && hello.Lane != PeerConnectionKind.Question)
            {
                // It would misread the entries that this member writes.
                throw new PeerProtocolException($"its release is too old: {PeerVersions.UpgradeAdvice}");
            }

            connection.Version = welcome.Version;
            connection.Release = welcome.Release;
            return connection;
        }
        catch (AuthenticationException error)
        {
            socket.Dispose();
            throw new PeerProtocolException($"TLS: {error.Message}");
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Wraps an accepted socket before the first frame.</summary>
    /// <exception cref="IOException">The connection broke, or the TLS handshake failed.</exception>
    public static PeerConnection Accept(Socket socket, string address, PeerOptions options)
    {
        try
        {
            Tune(socket, options.HandshakeTimeout);
            return new(socket, options.Tls?.Accept(socket, address) ?? new NetworkStream(socket, ownsSocket: true));
        }
        catch (AuthenticationException error)
        {
            socket.Dispose();
            throw new PeerProtocolException($"TLS: {error.Message}");
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public void Send(FrameBuffer frames) => Stream.Write(frames.Written);

    /// <summary>
    /// Sends what the socket has room for. False if bytes are left, and <see cref="SendRest"/> must send them.
    /// </summary>
    public bool SendWithoutWaiting(FrameBuffer frames)
    {
        _sending!.MustNotWait = true;
        try
        {
            Send(frames);
            return !_sending.HasRest;
        }
        finally
        {
            _sending.MustNotWait = false;
        }
    }

    public void SendRest() => _sending!.SendRest();

    /// <summary>Closes the connection when the token is cancelled, until the result is disposed.</summary>
    public CancellationTokenRegistration EndWith(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(static connection => ((PeerConnection)connection!).Dispose(), this);

    /// <summary>Removes the timeout for reads. TCP keep-alive notices a dead connection.</summary>
    public void ReadWithoutTimeout() => _socket.ReceiveTimeout = 0;

    public void ReadWithin(TimeSpan timeout) => _socket.ReceiveTimeout = (int)timeout.TotalMilliseconds;

    /// <summary>The other side has closed the connection. Only for connections on which nothing is received.</summary>
    public bool IsClosed
    {
        get
        {
            try
            {
                return _socket.Poll(0, SelectMode.SelectRead);
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                return true;
            }
        }
    }

    public void Dispose()
    {
        // The socket is disposed first, because a blocked write holds the stream.
        _socket.Dispose();
        Stream.Dispose();
    }

    private static IPAddress[] Resolve(string host)
    {
        try
        {
            return IPAddress.TryParse(host, out var address) ? [address] : Dns.GetHostAddresses(host);
        }
        catch (ArgumentException)
        {
            // A URL can have a longer name than the resolver accepts.
            throw new SocketException((int)SocketError.HostNotFound);
        }
    }

    private static Socket Connect(Uri url, TimeSpan timeout, CancellationToken cancellation)
    {
        SocketException? last = null;
        foreach (var candidate in Resolve(url.DnsSafeHost))
        {
            var socket = new Socket(candidate.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            deadline.CancelAfter(timeout);
            try
            {
                // This must be the blocking call: after one asynchronous call, .NET switches a socket to non-blocking
                // mode permanently.
                using (deadline.Token.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket))
                {
                    socket.Connect(candidate, url.Port);
                }

                return socket;
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                socket.Dispose();
                cancellation.ThrowIfCancellationRequested();
                last =
                    error as SocketException is { } known && !deadline.IsCancellationRequested
                        ? known
                        : new SocketException((int)SocketError.TimedOut);
            }
        }

        throw last ?? new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>Keep-alive notices a dead host within about 6 s, also on an idle connection.</summary>
    internal static void Tune(Socket socket, TimeSpan timeout)
    {
        socket.NoDelay = true;
        socket.SendTimeout = (int)timeout.TotalMilliseconds;
        socket.ReceiveTimeout = (int)timeout.TotalMilliseconds;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 3);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);

        // Keep-alive pauses while sent bytes are not acknowledged. TCP repeats them ever more rarely, for 15 minutes.
        // So a cluster would stay down long after a partition has ended.
        if (OperatingSystem.IsLinux())
        {
            const int TcpUserTimeout = 18;
            var milliseconds = Math.Max(6000, socket.SendTimeout);
            socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, BitConverter.GetBytes(milliseconds));
        }
    }
}
