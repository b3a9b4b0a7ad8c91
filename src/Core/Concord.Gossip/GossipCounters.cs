namespace Concord.Gossip;

/// <summary>
/// Counters for metrics. They count what has happened since the start and is not reported as an event.
/// </summary>
public sealed class GossipCounters
{
    public long Probes { get; internal set; }

    /// <summary>Probes that neither the target, nor helpers, nor a stream answered.</summary>
    public long ProbesFailed { get; internal set; }

    public long ProbesIndirect { get; internal set; }

    /// <summary>Pings that were meant for another member. Their sender has an old address.</summary>
    public long PingsForOthers { get; internal set; }

    /// <summary>
    /// Requests to probe for other members that were refused because of <see cref="GossipOptions.RelaysMax"/>.
    /// </summary>
    public long RelaysRefused { get; internal set; }

    /// <summary>Members that were not added because the table is full.</summary>
    public long MembersRefused { get; internal set; }

    /// <summary>
    /// User events that were refused because they came too late or their time is too far ahead. They cannot be
    /// distinguished from repeated ones.
    /// </summary>
    public long UserEventsRefused { get; internal set; }

    public long PushPullsDone { get; internal set; }

    public long PushPullsFailed { get; internal set; }
}
