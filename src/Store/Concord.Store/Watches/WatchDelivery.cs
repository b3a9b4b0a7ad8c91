namespace Concord.Store;

/// <summary>A watch that gets a notice, and its <see cref="WatchOptions.State"/>.</summary>
public readonly record struct WatchTarget(long WatchId, object? State);

/// <summary>
/// A notice on its way to one or more watches of a stream. The watches that get the same events share one delivery,
/// because anything that is made for each of them would cost more than writing the event.
/// </summary>
/// <param name="Notice">Many streams may share a notice of events, so ignore its number and state.</param>
/// <param name="WatchId">The first watch.</param>
/// <param name="State">For events: the <see cref="WatchOptions.State"/> of the first watch. Otherwise null.</param>
/// <param name="Others">The watches that get the same events after the first one.</param>
public readonly record struct WatchDelivery(
    WatchNotice Notice,
    long WatchId,
    object? State,
    ReadOnlyMemory<WatchTarget> Others = default
)
{
    public WatchDelivery(WatchNotice notice)
        : this(notice, notice.WatchId, (notice as WatchNotice.Events)?.State) { }

    /// <summary>The number of watches.</summary>
    public int Count => 1 + Others.Length;

    /// <summary>The delivery to the first watches. The count must be at least 1.</summary>
    public WatchDelivery Take(int count) => this with { Others = Others[..(count - 1)] };

    /// <summary>The delivery to the watches after the first ones. At least one must be left.</summary>
    public WatchDelivery Skip(int count)
    {
        if (count == 0)
        {
            return this;
        }

        var first = Others.Span[count - 1];
        return new(Notice, first.WatchId, first.State, Others[count..]);
    }

    /// <summary>Returns a notice with the number and the state of the first watch.</summary>
    public WatchNotice ToNotice() =>
        Notice is WatchNotice.Events events && (events.WatchId != WatchId || events.State != State)
            ? events with
            {
                WatchId = WatchId,
                State = State,
            }
            : Notice;
}
