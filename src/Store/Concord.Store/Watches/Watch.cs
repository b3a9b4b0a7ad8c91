namespace Concord.Store;

/// <summary>Tells who delivers the next events of a watch: the hub or the reader of the stream.</summary>
internal enum WatchPhase : byte
{
    /// <summary>The hub delivers each new revision to it at once.</summary>
    Synced,

    /// <summary>The reader of the stream takes its changes from the history.</summary>
    Behind,

    /// <summary>It was cancelled and gets no more notices.</summary>
    Ended,
}

/// <summary>
/// One watch. Its phase and group change only while both the hub's lock and the stream's lock are held. So either lock
/// is enough to read them.
/// </summary>
internal sealed class Watch(WatchStream stream, long id, WatchOptions options, long next)
{
    public WatchStream Stream { get; } = stream;

    public long Id { get; } = id;

    public WatchOptions Options { get; } = options;

    public WatchPhase Phase { get; set; } = WatchPhase.Behind;

    /// <summary>
    /// The first revision that the stream has not got yet. While the watch is in a group, the hub's position takes its
    /// place, so an event need not visit each watch. The hub writes it while the watch is synced, and the reader while
    /// it is behind. Both hold the stream's lock.
    /// </summary>
    public long Next { get; set; } = next;

    /// <summary>
    /// Only while the watch is behind: the number of notices that the reader must have taken before it may read the
    /// history. Earlier events of this watch are among them.
    /// </summary>
    public long BehindAfter { get; set; }

    /// <summary>The changes that the watch must pass before its next search. Only the reader uses it.</summary>
    public long ChangesUntilSearch { get; set; }

    /// <summary>
    /// True if the reader got a notice since the last round of progress notices. The creation counts as one. The events
    /// of the group count only after <see cref="WatchShare.NoteEvents"/>.
    /// </summary>
    public bool HadEvents { get; set; } = true;

    /// <summary>The <see cref="WatchShare.Deliveries"/> that <see cref="HadEvents"/> includes.</summary>
    public long NotedDeliveries { get; set; }

    /// <summary>Only while the watch waits for the hub to reach its next revision: its place in that line.</summary>
    public (long Revision, long Arrival)? Early { get; set; }

    /// <summary>Only while the watch is synced: its place in its group.</summary>
    public WatchShare? Share { get; set; }

    /// <summary>The index in <see cref="Share"/>, so that leaving needs no search.</summary>
    public int SharePosition { get; set; }
}
