using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Client;

/// <summary>How a <see cref="ConcordClient"/> reaches its servers. The defaults suit most clusters.</summary>
/// <remarks>A time limit or a pause above 24 days counts as 24 days.</remarks>
public sealed record ConcordClientOptions
{
    /// <summary>
    /// The client addresses of the cluster's members, <c>http://host:port</c> (HTTP/2 without TLS) or
    /// <c>https://host:port</c>; names are resolved again for each connection. See
    /// <see cref="ConcordEndpoints.Parse"/>.
    /// </summary>
    public IReadOnlyList<Uri> Endpoints { get; init; } = [ConcordEndpoints.Default];

    /// <summary>
    /// The user that makes the calls, if the servers check access; null: none. The client signs in by itself, and again
    /// when its token has expired. Without TLS, the password and all data are sent in clear text.
    /// </summary>
    public ConcordCredentials? Credentials { get; init; }

    /// <summary>
    /// True: single calls are spread over the healthy endpoints, and streams start at a random one. So clients with the
    /// same list use all servers. False: everything goes to the first endpoint, and to the next one when it fails.
    /// </summary>
    public bool SpreadOverEndpoints { get; init; } = true;

    /// <summary>
    /// How long one connection attempt may take before the next endpoint is tried. A round trip between continents
    /// takes 0.3 s. The default of 2 s allows for a lost packet and its retransmission.
    /// </summary>
    public TimeSpan ConnectTimeout
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a single call may take, over all endpoints, unless it sets its own deadline. The default covers the
    /// election of a new leader.
    /// </summary>
    public TimeSpan CallTimeout
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The upper bound of the first wait before a stream is opened again. It doubles with each failed round over all
    /// endpoints. An endpoint that failed is avoided for the same time. The wait itself is a random part of the bound
    /// ("full jitter").
    /// </summary>
    public TimeSpan BackoffMin
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The largest bound of that wait. All clients find a server that is back within this time, and 10,000 clients
    /// cause at most 2,000 attempts per second until then.
    /// </summary>
    public TimeSpan BackoffMax
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// If nothing arrives for this time while calls are open, the client sends an HTTP/2 ping. At least 10 s, because
    /// servers with the etcd API may treat more frequent pings as abuse.
    /// </summary>
    public TimeSpan KeepAliveInterval
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromSeconds(10);

    /// <summary>How long the answer to a ping may take before the connection counts as broken. At least 1 s.</summary>
    public TimeSpan KeepAliveTimeout
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A configuration stream counts as broken after this time without a message. The server sends a heartbeat every 15
    /// s, so three of them may be missing.
    /// </summary>
    public TimeSpan SilenceLimit
    {
        get;
        init => field = LongTimes.ForTimer(value);
    } = TimeSpan.FromSeconds(45);

    /// <summary>The largest answer that is accepted.</summary>
    public int MaxReceiveBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The host name that the server's list of instances shows for this process, next to its generated id.
    /// </summary>
    public string Host { get; init; } = Environment.MachineName;

    /// <summary>The exceptions of its loggers go to <see cref="System.Diagnostics.Trace"/>.</summary>
    public ILoggerFactory LoggerFactory { get; init; } = NullLoggerFactory.Instance;

    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>
    /// The clock for deadlines. gRPC can only use the system's clock; a simulation has its own channels.
    /// </summary>
    internal TimeProvider Deadlines { get; init; } = TimeProvider.System;

    /// <summary>Lets the agent and the gateway see the answers before the gRPC library collects them.</summary>
    internal Func<HttpMessageHandler, HttpMessageHandler>? WrapHandler { get; init; }

    /// <summary>Gets each unary write before it is sent, so that the command line can name its context.</summary>
    internal Action<object>? BeforeWrite { get; init; }

    /// <summary>The certificates for https endpoints.</summary>
    public ConcordTlsOptions Tls { get; init; } = new();

    /// <summary>
    /// Changes the HTTP handler, for example to set a proxy or certificates that are not files. Its certificates count
    /// only if <see cref="Tls"/> has none. Called once.
    /// </summary>
    public Action<SocketsHttpHandler>? ConfigureHandler { get; init; }

    /// <summary>Checks all values and names all invalid ones.</summary>
    /// <exception cref="ArgumentException">At least one value is invalid.</exception>
    public void Validate()
    {
        var faults = new List<string>();
        if (Endpoints.Count == 0)
        {
            faults.Add($"{nameof(Endpoints)} is empty: name at least one, such as {ConcordEndpoints.Default}.");
        }

        foreach (var endpoint in Endpoints)
        {
            if (ConcordEndpoints.FaultOf(endpoint) is { } fault)
            {
                faults.Add(fault);
            }
        }

        faults.AddRange(Tls.Faults());
        Positive(ConnectTimeout, nameof(ConnectTimeout));
        Positive(CallTimeout, nameof(CallTimeout));
        Positive(BackoffMin, nameof(BackoffMin));
        Positive(SilenceLimit, nameof(SilenceLimit));
        if (BackoffMax < BackoffMin)
        {
            faults.Add($"{nameof(BackoffMax)} ({BackoffMax}) is below {nameof(BackoffMin)} ({BackoffMin}).");
        }

        if (KeepAliveInterval < TimeSpan.FromSeconds(10))
        {
            faults.Add($"{nameof(KeepAliveInterval)} is {KeepAliveInterval}: set 10 seconds or more.");
        }

        if (KeepAliveTimeout < TimeSpan.FromSeconds(1))
        {
            faults.Add($"{nameof(KeepAliveTimeout)} is {KeepAliveTimeout}: set 1 second or more.");
        }

        if (MaxReceiveBytes <= 0)
        {
            faults.Add($"{nameof(MaxReceiveBytes)} is {MaxReceiveBytes}: set a positive number of bytes.");
        }

        if (faults.Count > 0)
        {
            throw new ArgumentException(string.Join(" ", faults));
        }

        void Positive(TimeSpan value, string name)
        {
            if (value <= TimeSpan.Zero)
            {
                faults.Add($"{name} is {value}: set a positive time.");
            }
        }
    }
}
