using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Concord.Admission;
using Concord.Gateway.Hosting;
using Concord.Protocol;

namespace Concord.Gateway.Admission;

/// <summary>
/// Connects to instances, and closes the unused connections when there are too many. The HTTP client keeps them for a
/// minute for each instance, and has no limit for all instances together.
/// </summary>
internal sealed class InstanceSockets(AdmissionControl admission, int most)
{
    /// <summary>Measuring the heap takes a lock. So many reads take only a few megabytes.</summary>
    internal const int ReadsPerMeasurement = 16;

    [ThreadStatic]
    private static uint _readsOfThread;

    private readonly AsyncLocal<AdmittedRequest?> _request = new();
    private readonly ConcurrentDictionary<Use, bool> _open = new();
    private readonly ConnectFailures _failures = new();
    private readonly FairScheduler _input = admission.Scheduler(WorkClass.InstanceInput);
    private readonly FairScheduler _handshakes = admission.Scheduler(WorkClass.TargetCertificate);
    private volatile Task _pause = Task.CompletedTask;
    private int _count;

    public TlsNames Names { get; } = new();

    public NameLookups Lookups { get; init; } = new(Dns.GetHostAddresses);

    public InstanceNetworks Networks { get; init; } = new([]);

    /// <summary>One event can wake thousands of streams, and they take their buffers faster than it checks.</summary>
    public HeapGuard? Guard { get; set; }

    /// <summary>No read for a request returns before this task has ended. Then the reads go on in turns.</summary>
    public void PauseReads(Task until) => _pause = until;

    /// <summary>What the calling method sends from now on belongs to this request.</summary>
    public void UseFor(AdmittedRequest request) => _request.Value = request;

    /// <inheritdoc cref="TlsNames.Begin"/>
    public IDisposable? BeginRequest(string instance, HttpRequestMessage request) => Names.Begin(instance, request);

    /// <summary>Whether the gateway itself has made this connection to one of its addresses.</summary>
    public bool HasMade(ConnectionInfo accepted) =>
        _open.Any(one =>
            one.Key.Ends is var (from, toPort)
            && (from.Port, toPort) == (accepted.RemotePort, accepted.LocalPort)
            && from.Address.MapToIPv6().Equals(accepted.RemoteIpAddress?.MapToIPv6())
        );

    public void Serve(SocketsHttpHandler handler)
    {
        handler.ConnectCallback = ConnectAsync;
        handler.PlaintextStreamFilter = ConnectFailures.NoteSuccess;

        // Whoever registers an instance chooses its certificates.
        handler.SslOptions = OutgoingHttp.Tls(resumes: false);
    }

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var ended = _failures.BeginAttempt(context.DnsEndPoint, context.InitialRequestMessage, cancellation);
        if (_failures.ShouldFallBack(context.DnsEndPoint, context.InitialRequestMessage))
        {
            // The handshake fails at once on an empty stream. After an exception here, the proxy would not try HTTP/1.
            return new MemoryStream();
        }

        try
        {
            var addresses = await Lookups
                .FindAsync(context.DnsEndPoint.Host, context.InitialRequestMessage, cancellation)
                .ConfigureAwait(false);
            return await AddressTurns
                .ConnectAsync(
                    Networks.Choose(context.DnsEndPoint.Host, addresses),
                    (address, turn) => ConnectAsync(context, address, ended, turn, cancellation),
                    cancellation
                )
                .ConfigureAwait(false);
        }
        catch (Exception error) when (!WasClosedForRoom(error))
        {
            ended?.Invoke();
            throw;
        }

        bool WasClosedForRoom(Exception error) =>
            !cancellation.IsCancellationRequested
            && error is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted };
    }

    private async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        IPAddress address,
        Action? ended,
        CancellationToken turn,
        CancellationToken cancellation
    )
    {
        if (Volatile.Read(ref _count) >= most)
        {
            foreach (var (unused, _) in _open.Where(one => IsUnused(one.Key)))
            {
                Close(unused);
            }
        }

        var use = new Use(new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true })
        {
            Last = _request.Value,
            TlsName = TlsNames.Of(context.InitialRequestMessage),
        };
        _open[use] = true;
        Interlocked.Increment(ref _count);
        try
        {
            KeepAlive.Set(use.Socket);
            if (
                context.InitialRequestMessage is
                { Version.Major: 2, VersionPolicy: HttpVersionPolicy.RequestVersionExact }
            )
            {
                KeepAlive.LimitUnacknowledged(use.Socket);
            }

            await use.Socket.ConnectAsync(address, context.DnsEndPoint.Port, turn).ConfigureAwait(false);
            use.Ends = Tuple.Create((IPEndPoint)use.Socket.LocalEndPoint!, context.DnsEndPoint.Port);
            return new UsedStream(this, use, NameLookups.ServiceOf(context.InitialRequestMessage), ended)
            {
                Connecting = cancellation,
            };
        }
        catch
        {
            Close(use);
            throw;
        }
    }

    /// <summary>All reads wait for the guard when one of them has found it behind.</summary>
    private Task PauseOfRead()
    {
        var pause = _pause;
        if (
            pause.IsCompleted
            && ++_readsOfThread % ReadsPerMeasurement == 0
            && Guard?.CatchUpAsync() is { IsCompleted: false } check
        )
        {
            // The guard may have begun a longer pause meanwhile.
            _ = Interlocked.CompareExchange(ref _pause, check, pause);
        }

        return _pause;
    }

    private bool IsUnused(Use use) =>
        use.Last is { HasEnded: true } || (use.TlsName is { } name && Names.RequestsOf(name) == 0);

    /// <param name="ended">Null if the socket is closed to make room, which is no failure of the instance.</param>
    private void Close(Use use, Action? ended = null)
    {
        if (_open.TryRemove(use, out _))
        {
            Interlocked.Decrement(ref _count);
            use.Socket.Dispose();
            ended?.Invoke();
        }
    }

    private sealed class Use(Socket socket)
    {
        public Socket Socket => socket;

        /// <summary>The request that wrote last. Null with HTTP/2, where a loop writes for all requests.</summary>
        public AdmittedRequest? Last { get; set; }

        /// <summary>The own address and the port of the instance. Null until the socket is connected.</summary>
        public Tuple<IPEndPoint, int>? Ends { get; set; }

        public string? TlsName { get; init; }
    }

    private sealed class UsedStream(InstanceSockets owner, Use use, string service, Action? ended)
        : NetworkStream(use.Socket, ownsSocket: true)
    {
        /// <summary>The HTTP client passes this token only to the reads of the TLS handshake.</summary>
        public CancellationToken Connecting { get; init; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = ReadAndPauseAsync(buffer, cancellationToken);
            return !buffer.IsEmpty && Connecting.CanBeCanceled && cancellationToken == Connecting
                ? ReadHandshakeAsync(read, cancellationToken)
                : read;
        }

        /// <summary>The HTTP client runs the handshake itself, so only its reads can wait for a permit.</summary>
        private async ValueTask<int> ReadHandshakeAsync(ValueTask<int> read, CancellationToken cancellation)
        {
            var bytes = await read.ConfigureAwait(false);
            await owner._handshakes.BeginStepAsync(service, isUrgent: false, cancellation).ConfigureAwait(false);
            return bytes;
        }

        /// <summary>
        /// The pause follows the read, because the HTTP client expects to see at once that an unused connection has
        /// ended.
        /// </summary>
        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        private async ValueTask<int> ReadAndPauseAsync(Memory<byte> buffer, CancellationToken cancellationToken)
        {
            var read = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);

            // The proxy waits with an empty read, so a stream that stops here has no buffer yet. An unused connection
            // does not wait, because the client would send the next request on it although it has ended.
            while (use.Last is not { HasEnded: true } && owner.PauseOfRead() is { IsCompleted: false } pause)
            {
                await pause.ConfigureAwait(false);
                await owner._input.YieldAsync(service, CancellationToken.None).ConfigureAwait(false);
            }

            return read;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            use.Last = owner._request.Value;
            return base.WriteAsync(buffer, cancellationToken);
        }

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            owner.Close(use, ended);
        }
    }
}
