namespace Concord.Admission;

/// <summary>
/// The table of memory budgets. Their limits add up to more than the memory, because they are seldom full together.
/// <see cref="HeapGuard"/> bounds the whole.
/// </summary>
/// <param name="Name">The label in metrics.</param>
/// <param name="Limit">In bytes.</param>
public sealed record MemoryPool(string Name, long Limit)
{
    /// <summary>The stream of an open console page, with its watch.</summary>
    public const int LivePageBytes = 20 << 10;

    /// <summary>The entry of a followed instance list. Its instances are charged to <see cref="Requests"/>.</summary>
    public const int ViewEntryBytes = 1 << 10;

    /// <summary>A client can grow while it holds at most this many times what stays free.</summary>
    public int ShareRatio { get; init; } = 1;

    /// <summary>
    /// The streams that services keep open. A whole fleet may come from one address, and a fleet that is too large must
    /// leave <see cref="Requests"/> to the operator.
    /// </summary>
    public static MemoryPool Subscriptions { get; } =
        new("subscriptions", ResourceLimits.SubscriptionBytes(ProcessLimits.MemoryBytes)) { ShareRatio = 31 };

    /// <summary>Nacos opens a stream before it signs in. Such streams get only a part of the subscriptions.</summary>
    public static MemoryPool AnonymousStreams { get; } =
        new("anonymous_streams", Subscriptions.Limit / 4) { ShareRatio = Subscriptions.ShareRatio };

    /// <summary>Open requests with their messages, lists, watches and followed views.</summary>
    public static MemoryPool Requests { get; } = new("requests", ResourceLimits.CallBytes(ProcessLimits.MemoryBytes));

    /// <summary>
    /// HTTP/2 streams, also those without a request. A stream counts half as much as a request, so a client's requests
    /// are refused long before it loses its connection.
    /// </summary>
    public static MemoryPool Streams { get; } = new("streams", Subscriptions.Limit);

    /// <summary>Cached views of configuration that have no subscribers. When it is full, the oldest go.</summary>
    public static MemoryPool ConfigViews { get; } =
        new("config_views", Math.Clamp(ProcessLimits.MemoryBytes / 32, 4 << 20, 64 << 20));

    /// <summary>Encoded answers that the clients of other systems share. When it is full, the oldest go.</summary>
    public static MemoryPool SharedAnswers { get; } = ConfigViews with { Name = "shared_answers" };

    /// <summary>Large write batches only save time, so no request is refused for them.</summary>
    public static MemoryPool Batches { get; } = new("batches", Requests.Limit / 4);

    /// <summary>A client may have any number of requests refused and read none of the responses.</summary>
    public static MemoryPool Refusals { get; } = new("refusals", 16 << 20);

    /// <summary>About a hundred probes. A supervisor ends the process if they fail under load.</summary>
    public static MemoryPool Health { get; } = new("health", 8 << 20);

    /// <summary>About 25 unread pages of metrics.</summary>
    public static MemoryPool Metrics { get; } = new("metrics", 8 << 20);

    /// <summary>Clients must not use up the budgets of the port for monitoring.</summary>
    public static MemoryPool OperatorHealth { get; } = Health with { Name = "operator_health" };

    /// <inheritdoc cref="OperatorHealth"/>
    public static MemoryPool OperatorMetrics { get; } = Metrics with { Name = "operator_metrics" };

    /// <summary>Shared by users, because the people behind a proxy have one address.</summary>
    public static MemoryPool LivePages { get; } = new("live_pages", 2_000 * LivePageBytes);

    /// <summary>Followed lists of whole services. Each is resolved again after a change.</summary>
    public static MemoryPool ServiceViews { get; } = new("service_views", 2 * 10_000 * ViewEntryBytes);

    /// <summary>Clients can invent any number of filters, which must not keep others from whole services.</summary>
    public static MemoryPool FilteredViews { get; } = new("filtered_views", 10_000 * ViewEntryBytes);
}
