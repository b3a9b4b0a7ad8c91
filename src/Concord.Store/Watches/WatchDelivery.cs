namespace Concord.Store;

/// <summary>
/// A notice on its way to one watch. The watches of a stream that get the same events share one notice, because an
/// object for each of them would cost more than writing the event.
/// </summary>
/// <param name="Notice">Its number and state may be those of another watch.</param>
/// <param name="State">For events: the <see cref="WatchOptions.State"/> of this watch. Otherwise null.</param>
public readonly record struct WatchDelivery(WatchNotice Notice, long WatchId, object? State)
{
    public WatchDelivery(WatchNotice notice)
        : this(notice, notice.WatchId, (notice as WatchNotice.Events)?.State) { }

    /// <summary>Returns a notice with the number and the state of this watch.</summary>
    public WatchNotice ToNotice() =>
        Notice is WatchNotice.Events events && events.WatchId != WatchId
            ? events with
            {
                WatchId = WatchId,
                State = State,
            }
            : Notice;
}
