namespace Concord.Shared.Routing.Gateway;

/// <summary>The routes of a gateway. They decide which service gets which requests.</summary>
/// <param name="Routes">In the order of the document.</param>
internal sealed record GatewayRoutes(IReadOnlyList<GatewayRoute> Routes)
{
    public static GatewayRoutes None { get; } = new([]);
}

/// <summary>Requests of one kind, and the service that answers them.</summary>
internal sealed record GatewayRoute
{
    internal static readonly TimeSpan DefaultIdleTimeout = TimeSpan.FromHours(1);

    public required string Name { get; init; }

    public required string Service { get; init; }

    public required GatewayMatch Match { get; init; }

    /// <summary>
    /// If two routes match a request, the one with the smaller number wins. Otherwise the more specific route wins.
    /// </summary>
    public int? Order { get; init; }

    /// <summary>
    /// The name of the endpoint that the instances have. Empty: the first one that speaks the protocol.
    /// </summary>
    public string Endpoint { get; init; } = "";

    public GatewayProtocol Protocol { get; init; }

    /// <summary>Removed from the beginning of the path. Empty: nothing is removed.</summary>
    public string StripPrefix { get; init; } = "";

    /// <summary>Added before the path, after <see cref="StripPrefix"/>. Empty: nothing is added.</summary>
    public string AddPrefix { get; init; } = "";

    /// <summary>Headers that the request to the service gets. An empty value removes the header.</summary>
    public IReadOnlyDictionary<string, string> SetHeaders { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// The time for the whole request with all its attempts. Null: only <see cref="IdleTimeout"/> limits it.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// How long a request, a stream or a WebSocket may be without a byte in either direction before it is ended. An
    /// hour is enough for slow reports and quiet event streams. If the other side has vanished, TCP's own keep-alive
    /// notices it much sooner.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = DefaultIdleTimeout;

    /// <summary>
    /// True if the service gets the <c>Host</c> of the user's request, so that its redirects and links lead to the
    /// gateway. Otherwise the service gets its own address.
    /// </summary>
    public bool PreserveHost { get; init; }

    public GatewayRetries Retries { get; init; } = new();

    /// <summary>Null is no limit.</summary>
    public GatewayRateLimit? RateLimit { get; init; }

    /// <summary>How an instance is chosen among those that the routing rules allow.</summary>
    public string Balancing { get; init; } = GatewayBalancing.LeastRequests;
}

/// <summary>The conditions for a request. It must meet all that are given.</summary>
internal sealed record GatewayMatch
{
    /// <summary>Any of these hosts. <c>*.example.com</c> means every host below it.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>A pattern such as <c>/shop/{**rest}</c>. Empty: every path.</summary>
    public string Path { get; init; } = "";

    /// <summary>Any of these methods. Empty: every method.</summary>
    public IReadOnlyList<string> Methods { get; init; } = [];

    /// <summary>Headers with their allowed values. <c>*</c> means any value.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Headers { get; init; } =
        new Dictionary<string, IReadOnlyList<string>>();
}

internal enum GatewayProtocol
{
    /// <summary>HTTP/1.1, or HTTP/2 if the TLS handshake selects it.</summary>
    Http,

    /// <summary>HTTP/2, also without TLS, as gRPC needs it.</summary>
    Grpc,
}

/// <summary>
/// Further attempts at other instances for requests that certainly had no effect, or may be repeated.
/// </summary>
internal sealed record GatewayRetries
{
    /// <summary>How many attempts may follow the first one. 0: none.</summary>
    public int Attempts { get; init; } = 2;

    /// <summary>
    /// Retries may be this share of all requests to the service, in percent, plus three per second. This limits the
    /// extra load during a failure.
    /// </summary>
    public int BudgetPercent { get; init; } = 20;
}

/// <summary>A limit for the number of requests that this gateway accepts for a route in any time window.</summary>
internal sealed record GatewayRateLimit(int Requests, TimeSpan Per);

/// <summary>The ways to choose an instance. The names are those of the client's policies.</summary>
internal static class GatewayBalancing
{
    /// <summary>Takes two instances at random by weight, and calls the one with fewer active requests.</summary>
    public const string LeastRequests = "least_requests";

    public static IReadOnlyList<string> All { get; } =
    ["round_robin", "weighted", LeastRequests, "peak_ewma", "ring_hash", "maglev"];
}
