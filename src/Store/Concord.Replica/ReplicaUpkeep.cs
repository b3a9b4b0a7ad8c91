using Concord.Node;
using Concord.Raft;

namespace Concord.Replica;

/// <summary>
/// Drops compacted versions and begins snapshots. One class does both, because nothing is dropped during a snapshot.
/// Only the replica's turns use this class.
/// </summary>
internal sealed class ReplicaUpkeep(
    NodeCore node,
    ReplicaSharedState shared,
    ReplicaParts parts,
    FullDiskHelper fullDisks,
    ReplicaOptions options,
    ReplicaLog events
)
{
    /// <summary>
    /// Compacted versions that one turn drops. This takes some 100 µs, which a waiting call does not notice.
    /// </summary>
    private const int TrimPerTurn = 512;

    /// <summary>Compacted versions that one turn drops when there is nothing else to do.</summary>
    private const int TrimWhenIdle = 8192;

    /// <summary>A snapshot that is due waits for this many turns that drop versions, because the log grows.</summary>
    private const int TurnsBeforeSnapshotMax = 1024;

    /// <summary>
    /// The pause after a failed snapshot. The log grows in the meantime, but the disk must not be busy with snapshots
    /// alone.
    /// </summary>
    private static readonly TimeSpan SnapshotRetry = TimeSpan.FromSeconds(30);

    /// <summary>
    /// So many bytes of the state add a second to <see cref="ReplicaOptions.ReplayTimeMax"/>. A snapshot is written
    /// several times faster, so these snapshots cost less than the entries.
    /// </summary>
    private const double StateBytesPerReplaySecond = 32 << 20;

    /// <summary>
    /// The rest is so many times longer while history is spilled. A snapshot then frees almost no memory, and it
    /// mostly copies old versions from one file to another.
    /// </summary>
    private const int SpillingRestFactor = 5;

    /// <summary>Limits the rest after a snapshot that has waited long for the disk.</summary>
    private static readonly TimeSpan RestMax = TimeSpan.FromMinutes(1);

    private long _restEnds = long.MinValue;
    private TimeSpan _replayTime;
    private TimeSpan _replayTimeAtBegin;
    private long _snapshotNotBefore;
    private long _snapshotFailedBytes;
    private int _turnsBeforeSnapshot;
    private bool _isSnapshotUnreadable;
    private bool _isSnapshotCancelled;
    private SnapshotOutcome _lastOutcome = SnapshotOutcome.Adopted;

    private long Now => options.Time.GetTimestamp();

    /// <summary>See <see cref="ReplicaOptions.SnapshotRestFactor"/>.</summary>
    private bool IsResting => node.Snapshots.MayWait && Now < _restEnds;

    private bool HasSnapshotFailed => _lastOutcome != SnapshotOutcome.Adopted;

    /// <summary>A snapshot that is due ends the pause unless one has failed, because the log must be limited.</summary>
    private bool IsPauseOver =>
        Now >= _snapshotNotBefore
        || (HasSnapshotFailed ? node.SizeBytes < _snapshotFailedBytes / 2 : node.IsSnapshotDue);

    private bool IsReplayLong =>
        (_replayTime - options.ReplayTimeMax).TotalSeconds * StateBytesPerReplaySecond > node.SizeBytes;

    /// <summary>Counts the time of a turn that has applied entries.</summary>
    public void Applied(TimeSpan took) => _replayTime += took;

    /// <summary>
    /// The file of the snapshot at this entry is damaged or missing. If it was the newest snapshot, a new one is
    /// written, because the members that need it get nothing else.
    /// </summary>
    public void SnapshotUnreadable(LogIndex index) => _isSnapshotUnreadable |= index >= node.NewestSnapshot.Index;

    /// <summary>
    /// A snapshot of the leader replaces the state. An own snapshot is older then, and it would keep the old state in
    /// memory.
    /// </summary>
    public void StateReplaced()
    {
        _isSnapshotCancelled = true;
        _lastOutcome = SnapshotOutcome.Adopted;
        _replayTime = _replayTimeAtBegin = TimeSpan.Zero;
        parts.Snapshots.Cancel();
        parts.Spiller.StateReplaced();
    }

    /// <summary>Does the work of one turn. True if there is more to drop at once.</summary>
    public bool Run(bool isIdle, bool storeWantsSnapshot)
    {
        if (parts.Writer.ReportLogReserve(node.LogReserve))
        {
            events.DiskShort("There is no room for a snapshot.");
            _snapshotNotBefore = 0;
        }

        // On a full disk, a new snapshot makes room, because the log and the older snapshots that it replaces are
        // removed. A snapshot that did not fit may fit as soon as much data was deleted. A new leader with an
        // unreadable log may need a snapshot before it can commit its first entry.
        var isDue =
            (
                (node.IsSnapshotDue && !IsResting)
                || node.NeedsSnapshot
                || ((IsReplayLong || HasSnapshotFailed || parts.Unloader.WantsSnapshot) && node.CanSnapshot)
                || (_isSnapshotUnreadable && node.CanSnapshotAgain)
                || ((parts.Writer.IsDiskShort || fullDisks.IsSnapshotWanted || storeWantsSnapshot) && node.CanSnapshot)
            )
            && (node.IsLeading || node.Role == RaftRole.Follower || node.NeedsSnapshot || parts.Unloader.WantsSnapshot)
            && IsPauseOver;

        // Watchers that have not got a change yet may want the version before it.
        var isMore =
            shared.Watches.Position >= node.View.CompactedRevision
            && node.Trim(isDue || isIdle ? TrimWhenIdle : TrimPerTurn);

        // Nothing is dropped during a snapshot, and on a slow disk the next one is due when it ends. So it waits.
        if (isDue && (!isMore || ++_turnsBeforeSnapshot > TurnsBeforeSnapshotMax))
        {
            _turnsBeforeSnapshot = 0;
            BeginSnapshot();
        }

        return isMore;
    }

    private void BeginSnapshot()
    {
        events.SnapshotBegun(node.AppliedIndex.Value, node.Snapshots.Entries, node.Snapshots.Bytes);
        var (metadata, view) = node.BeginSnapshot();
        var (bytes, began) = (view.SizeBytes, Now);
        _isSnapshotCancelled = false;
        _replayTimeAtBegin = _replayTime;
        fullDisks.SnapshotBegins();
        parts.Snapshots.Write(metadata, view, outcome =>
            shared.Inbox.Call(() => EndSnapshot(metadata, bytes, began, outcome))
        );
    }

    private void EndSnapshot(SnapshotMetadata metadata, long bytes, long began, SnapshotOutcome outcome)
    {
        var succeeded = outcome == SnapshotOutcome.Adopted;
        if (!succeeded && !_isSnapshotCancelled)
        {
            node.FailSnapshot(metadata, lacksRoom: outcome == SnapshotOutcome.NoRoom || parts.Writer.IsDiskShort);
        }
        else
        {
            node.EndSnapshot(metadata, succeeded);
        }

        if (_isSnapshotCancelled && !succeeded)
        {
            // The disk has not failed, so the next snapshot need not wait.
            return;
        }

        if (outcome == SnapshotOutcome.NoRoom && _lastOutcome != outcome)
        {
            // A disk with room for two snapshots need not refuse any write.
            parts.Writer.MakeRoom(() => shared.Inbox.Call(() => _snapshotNotBefore = 0));
        }

        (_lastOutcome, _snapshotFailedBytes) = (outcome, bytes);
        if (succeeded)
        {
            fullDisks.SnapshotMade(bytes);
            _isSnapshotUnreadable = false;
            _replayTime -= _replayTimeAtBegin;
            var isSpilled = node.SpilledBytes > 0 && parts.Spiller.FileBytes > 0;
            var factor = options.SnapshotRestFactor * (isSpilled ? SpillingRestFactor : 1);
            _restEnds = Now + Math.Min(factor * (Now - began), Timestamps(RestMax));
        }

        if (!succeeded || parts.Writer.IsDiskShort)
        {
            _snapshotNotBefore = Now + Timestamps(SnapshotRetry);
        }
    }

    private long Timestamps(TimeSpan time) => (long)(time.TotalSeconds * options.Time.TimestampFrequency);
}
