using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// One message of a watch stream. <see cref="Revision"/> is the store's revision when the message was made.
/// </summary>
public abstract record WatchNotice(long WatchId, long Revision)
{
    /// <summary>The watch id of a progress notice for the whole stream.</summary>
    public const long WholeStream = -1;

    public sealed record Created(long WatchId, long Revision) : WatchNotice(WatchId, Revision);

    /// <summary>
    /// Changes in the order of their revisions. All changes of a revision are in the same notice. Live changes come one
    /// revision at a time, and history in larger pieces.
    /// </summary>
    /// <param name="Changes">Watches with the same range and filters get the same list object. So a result that was
    /// computed from it can be reused for all of them.</param>
    /// <param name="CompactedRevision">That of the view that the changes were read from.</param>
    public sealed record Events(long WatchId, long Revision, IReadOnlyList<KeyVersion> Changes, long CompactedRevision)
        : WatchNotice(WatchId, Revision)
    {
        /// <summary>The caller's object from <see cref="WatchOptions.State"/>.</summary>
        public object? State { get; init; }

        /// <summary>The view of the changes. Null without <see cref="WatchOptions.WithViews"/>.</summary>
        public KeySpaceView? View { get; init; }

        /// <summary>True if the changes were read for this watch alone, so that no other notice shares them.</summary>
        public bool IsFromHistory { get; init; }

        /// <inheritdoc cref="KeySpaceView.Before(KeyVersion)"/>
        public KeyVersion? Before(KeyVersion change) => KeySpaceView.Before(change, CompactedRevision);
    }

    /// <summary>Every event up to <see cref="WatchNotice.Revision"/> was delivered.</summary>
    public sealed record Progress(long WatchId, long Revision) : WatchNotice(WatchId, Revision);

    /// <param name="CompactedRevision">Not zero if a compaction has removed the next events of the watch.</param>
    public sealed record Canceled(long WatchId, long Revision, long CompactedRevision) : WatchNotice(WatchId, Revision)
    {
        /// <inheritdoc cref="Events.State"/>
        public object? State { get; init; }
    }

    /// <summary>Answers a request for a watch that was not created (<see cref="WatchStream.Refuse"/>).</summary>
    public sealed record Refused(long Revision, string Reason) : WatchNotice(WholeStream, Revision);
}
