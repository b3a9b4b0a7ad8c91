using System.Net;
using Concord.Admission;
using Concord.Gateway.Proxying;
using Concord.Transport;
using Concord.Transport.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Gateway.Admission;

/// <summary>
/// Keeps the gateway within its <see cref="Capacity"/>. One address may use all of it until another one needs a place.
/// </summary>
internal sealed class GatewayLimits
{
    /// <summary>The weight of a request when the busiest address is chosen: its buffers are full then.</summary>
    private const long BusyRequestBytes = 256 << 10;

    /// <summary>Above this share of the memory, there is no time to wait for connections that are closing.</summary>
    private const double UrgentShare = 0.85;

    /// <summary>
    /// How long answers wait after a shortage. Closed connections free their buffers in the thread pool. They would
    /// wait there behind thousands of streams that take more.
    /// </summary>
    internal static readonly TimeSpan ShortagePause = TimeSpan.FromMilliseconds(100);

    private readonly InstanceSockets _instances;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ConnectionLimit _admin;
    private readonly WarningThrottle _heapWarnings = new();
    private readonly WarningThrottle _streamWarnings = new();
    private readonly FollowedConnections _http2;
    private readonly FairScheduler _input;
    private readonly Lock _closing = new();

    /// <summary>When a shortage last closed more than half of the connections.</summary>
    private long? _mostClosedAt;

    public GatewayLimits(
        AdmissionControl admission,
        Capacity capacity,
        InstanceSockets instances,
        TimeProvider time,
        ILogger<GatewayLimits> log
    )
    {
        (_instances, _time, _log) = (instances, time, log);
        _input = admission.Scheduler(WorkClass.ConnectionInput);
        _admin = Limit(Capacity.AdminConnections, "connections for health and metrics");
        Connections = Limit(capacity.Connections, "connections");
        Requests = Limit(capacity.Requests, "requests");
        Handshakes = admission.Scheduler(WorkClass.TlsHandshake with { Concurrency = capacity.Handshakes });

        // The window of a connection limits its unread bodies, and the heap guard weighs their requests.
        _http2 = new(admission, new(capacity.StreamBytes, time, countsBodies: false), WarnOfStreams);
        GatewayLog.Capacity(log, capacity.Connections, capacity.Requests);

        ConnectionLimit Limit(int most, string what) => new(most, time, new Warnings(what, time, log));
    }

    public ConnectionLimit Connections { get; }

    public ConnectionLimit Requests { get; }

    public FairScheduler Handshakes { get; }

    /// <summary>An estimate of the memory that the open connections and requests need.</summary>
    public long CountedBytes =>
        ((long)Connections.Open * Capacity.ConnectionBytes) + ((long)Requests.Open * Capacity.RequestBytes);

    /// <summary>The address for health and metrics. It is set before the addresses are bound.</summary>
    public ListenOptions? AdminAddress { get; set; }

    public static void Add(IServiceCollection services, Capacity capacity)
    {
        services.AddSingleton(capacity).AddSingleton<GatewayLimits>();
        services.AddHostedService(static all =>
        {
            var limits = all.GetRequiredService<GatewayLimits>();
            return limits._instances.Guard = HeapGuard.OfProcess(limits.MakeRoom);
        });
        LimitedSockets.Put(services, static (all, endpoint) => all.GetRequiredService<GatewayLimits>().Of(endpoint));

        // AddHostedService would ignore a second service of the same class.
        services.AddSingleton<IHostedService>(static all =>
        {
            var limits = all.GetRequiredService<GatewayLimits>();
            var memory = ResidentMemory.OfProcess(limits._time);
            return new HeapGuard(memory, used => limits.MakeRoom(used, memory.Most));
        });
    }

    /// <summary>The connection middleware before TLS. A handshake that fails ends here.</summary>
    /// <param name="takesTurns">False for health and metrics, which must not wait behind the users.</param>
    public ConnectionDelegate BeforeTls(ConnectionDelegate next, bool takesTurns) =>
        async connection =>
        {
            if (takesTurns)
            {
                var address = connection.Features.Get<ConnectionSlot>()?.Address ?? "";
                connection.Transport = new RecordsInTurns(connection.Transport, () =>
                    _input.YieldAsync(address, CancellationToken.None).AsTask()
                );
            }

            try
            {
                await next(connection).ConfigureAwait(false);
            }
            finally
            {
                HandshakePermit.Release(connection);
            }
        };

    public static ConnectionDelegate AfterTls(ConnectionDelegate next) =>
        connection =>
        {
            HandshakePermit.Release(connection);
            return next(connection);
        };

    /// <summary>The first middleware for requests. It sees the headers as the client sent them.</summary>
    public static Task WeighAsync(HttpContext context, RequestDelegate next) =>
        IsFollowed(context) ? FollowedConnections.WeighAsync(context, next) : next(context);

    /// <summary>
    /// The connection middleware for users. If thousands began their requests at once, their connections to instances
    /// would time out while they wait for a thread, and health checks would wait behind all of them.
    /// </summary>
    public ConnectionDelegate BeginInTurn(ConnectionDelegate next) =>
        async connection =>
        {
            var place = connection.Features.Get<ConnectionSlot>();
            var address = place?.Address ?? "";
            connection.Transport = new InputInTurns(connection.Transport, _input, address);
            await _input.YieldAsync(address, CancellationToken.None).ConfigureAwait(false);
            if (place is not { IsLost: true })
            {
                await next(connection).ConfigureAwait(false);
            }
        };

    /// <summary>The last connection middleware. It recognizes HTTP/2 in the same way as the web server.</summary>
    public ConnectionDelegate FollowHttp2(ConnectionDelegate next, HttpProtocols offered)
    {
        var followed = _http2.Wrap(next);
        return connection =>
        {
            var chosen = connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol ?? default;
            var isHttp2 = offered == HttpProtocols.Http2 || chosen.Span.SequenceEqual("h2"u8);
            return isHttp2 ? followed(connection) : next(connection);
        };
    }

    public Task BeginHandshakeAsync(ConnectionContext connection, CancellationToken cancellation) =>
        HandshakePermit.AcquireAsync(Handshakes, connection, _time, cancellation);

    /// <summary>The middleware for requests. Behind a trusted proxy, they count for the address of the user.</summary>
    public async Task AdmitAsync(HttpContext context, RequestDelegate next)
    {
        var connection = context.Features.Get<ConnectionSlot>()!;
        var isStreamLost = IsFollowed(context) && context.Features.Get<StreamRoom.Held>() is null;
        if (connection.IsLost || isStreamLost)
        {
            // Requests that were already received would take more memory just when there is none.
            context.Abort();
            return;
        }

        connection.BeginRequest();
        var sender = new IPEndPoint(
            context.Connection.RemoteIpAddress ?? IPAddress.None,
            context.Connection.RemotePort
        );
        var request = new AdmittedRequest(sender, context.Abort);
        if (!Requests.TryAdmit(request))
        {
            // The answer has no body, because that would stay in memory until the client reads it.
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            context.Response.Headers.RetryAfter = "1";
            connection.EndRequest();
            return;
        }

        try
        {
            request.Features.Get<ConnectionSlot>()!.Spoke();
            _instances.UseFor(request);
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            request.End();
            connection.EndRequest();
        }
    }

    /// <summary>
    /// Both guards can report the same shortage. Connections keep their memory for a moment after they are closed, so
    /// the second report would close the other users.
    /// </summary>
    public void MakeRoom(long alive, long most)
    {
        using var scope = _closing.EnterScope();
        _instances.PauseReads(Task.Delay(ShortagePause, _time));
        var isFreeing = _mostClosedAt is { } since && _time.GetElapsedTime(since) < ResidentMemory.ClosingTime;
        if (isFreeing && alive < UrgentShare * most)
        {
            return;
        }

        var open = Connections.Open;
        var closed = Connections.CloseBusiest(one => BusyRequestBytes * Connections.RequestsOf(one));
        if (closed.Sum(static one => one.Connections) > open / 2)
        {
            _mostClosedAt = _time.GetTimestamp();
        }

        foreach (var (address, count) in closed)
        {
            if (_heapWarnings.TryTake(_time, out var before))
            {
                GatewayLog.HeapNearlyFull(_log, count, address, alive, most, before);
            }
        }
    }

    private static bool IsFollowed(HttpContext context) => context.Features.Get<StreamRoom.Connection>() is not null;

    private void WarnOfStreams(EndPoint? client)
    {
        if (_streamWarnings.TryTake(_time, out var before))
        {
            GatewayLog.TooManyStreams(_log, client, before);
        }
    }

    /// <summary>Several addresses may have port 0. For 'localhost', the web server binds two of its own.</summary>
    private ConnectionLimit Of(EndPoint endpoint) =>
        ReferenceEquals(endpoint, AdminAddress?.EndPoint)
        || (
            AdminAddress?.IPEndPoint is { Port: not 0 and var port } admin
            && admin.Address.Equals(IPAddress.Loopback)
            && (endpoint.Equals(admin) || endpoint.Equals(new IPEndPoint(IPAddress.IPv6Loopback, port)))
        )
            ? _admin
            : Connections;

    private sealed class Warnings(string what, TimeProvider time, ILogger log) : IConnectionLimitLog
    {
        private readonly WarningThrottle _throttle = new();

        public void Refused(string address, int most)
        {
            if (_throttle.TryTake(time, out var before))
            {
                GatewayLog.LimitReached(log, most, what, address, before);
            }
        }

        public void Displaced(string address, int most) => Refused(address, most);

        public void Crowded(string address, int own, int most) => Refused(address, most);
    }
}
