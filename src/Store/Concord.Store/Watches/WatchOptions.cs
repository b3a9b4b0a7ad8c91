using Concord.Mvcc;

namespace Concord.Store;

/// <param name="StartRevision">The first revision to deliver. 0 means the next one.</param>
/// <param name="ProgressNotify">Send a progress notice when the watch had no events for the notice interval.</param>
public sealed record WatchOptions(
    KeyRange Range,
    long StartRevision = 0,
    bool ProgressNotify = false,
    bool NoPut = false,
    bool NoDelete = false
)
{
    /// <summary>Any object of the caller. The events of this watch have it too.</summary>
    public object? State { get; init; }

    /// <summary>
    /// The events have their view. Each keeps a whole state of the store in memory while it waits for a slow reader.
    /// </summary>
    public bool WithViews { get; init; }
}
