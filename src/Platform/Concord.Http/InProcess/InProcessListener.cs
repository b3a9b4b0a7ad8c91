using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Concord.Http.InProcess;

/// <summary>
/// Connections in memory from the server to itself. Code that calls the API for a client then passes the same checks
/// and limits as the client. It needs no certificate, and the addresses of the server do not matter.
/// </summary>
public sealed class InProcessListener
    : IConnectionListenerFactory,
        IConnectionListenerFactorySelector,
        IConnectionListener
{
    /// <summary>The number of unread bytes in one direction at which the writer has to wait.</summary>
    private const int BufferBytes = 1 << 20;

    private readonly Channel<ConnectionContext> _accepted = Channel.CreateUnbounded<ConnectionContext>();

    public EndPoint EndPoint => InProcessEndPoint.Instance;

    /// <summary>
    /// The calls of all clients share a connection. Kestrel would close it if one of them misses a time limit. It has
    /// no setting for a single address, but it checks its time limits at each heartbeat. So these connections get none.
    /// The limits still apply to the connections of the clients.
    /// </summary>
    public static void Configure(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http2;
        listen.Use(static next =>
            connection =>
            {
                connection.Features.Set<IConnectionHeartbeatFeature>(new NoHeartbeat());
                return next(connection);
            }
        );
    }

    public bool CanBind(EndPoint endpoint) => endpoint is InProcessEndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(this);

    /// <summary>Returns the client's end of a new connection.</summary>
    /// <exception cref="IOException">The server accepts no more connections.</exception>
    public Stream Connect()
    {
        var options = new PipeOptions(
            pauseWriterThreshold: BufferBytes,
            resumeWriterThreshold: BufferBytes / 2,
            useSynchronizationContext: false
        );
        var toServer = new Pipe(options);
        var toClient = new Pipe(options);
        var connection = new InProcessConnection(toServer.Reader, toClient.Writer);
        if (!_accepted.Writer.TryWrite(connection))
        {
            throw new IOException("The server is stopping.");
        }

        return new InProcessStream(toClient.Reader, toServer.Writer);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _accepted.Reader.WaitToReadAsync(cancellationToken) && _accepted.Reader.TryRead(out var connection)
            ? connection
            : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        _accepted.Writer.TryComplete();
        return default;
    }

    public ValueTask DisposeAsync() => UnbindAsync();

    private sealed class NoHeartbeat : IConnectionHeartbeatFeature
    {
        public void OnHeartbeat(Action<object> action, object state)
        {
            // The action never runs.
        }
    }
}
