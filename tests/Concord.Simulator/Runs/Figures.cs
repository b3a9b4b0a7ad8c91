using System.Globalization;

namespace Concord.Simulator.Runs;

/// <summary>Counts the events of one or several runs. They show that the runs have tested something.</summary>
internal sealed class Figures
{
    public long Committed { get; set; }

    public long Leaders { get; set; }

    public long Operations { get; set; }

    public long Acknowledged { get; set; }

    public long Unknown { get; set; }

    public long Messages { get; set; }

    /// <summary>Commands that were forwarded to the leader.</summary>
    public long Forwarded { get; set; }

    public long ForwardedTogether { get; set; }

    /// <summary>How often commands waited for those of other callers.</summary>
    public long Gatherings { get; set; }

    public long Events { get; set; }

    public long Crashes { get; set; }

    /// <summary>Writes that were appended but not flushed when the power failed.</summary>
    public long LostWrites { get; set; }

    public long SnapshotsSent { get; set; }

    public long SnapshotsReceived { get; set; }

    /// <summary>Transfers that continued with the bytes of an interrupted one.</summary>
    public long SnapshotsContinued { get; set; }

    /// <summary>Messages that were dropped because the queue to their member was full.</summary>
    public long QueuesFull { get; set; }

    public long FramesDamaged { get; set; }

    /// <summary>Members that got a newer release.</summary>
    public long Upgrades { get; set; }

    /// <summary>Members that got their former release again.</summary>
    public long Rollbacks { get; set; }

    /// <summary>Committed commands whose version gave them the new meaning.</summary>
    public long NewMeanings { get; set; }

    /// <summary>How many of the received snapshots went to the disk in one write with later entries.</summary>
    public long SnapshotsWithEntries { get; set; }

    /// <summary>Members that were forced to continue alone.</summary>
    public long Forced { get; set; }

    public long Failovers { get; set; }

    /// <summary>Backups that operators have taken.</summary>
    public long Exports { get; set; }

    /// <summary>How often a member dropped its compacted versions in the middle of applying entries.</summary>
    public long TrimsAtOnce { get; set; }

    /// <summary>How often a member began to wait for its snapshot or backup while it did not lead.</summary>
    public long FollowerWaits { get; set; }

    public long LeaderWaits { get; set; }

    public long Spills { get; set; }

    /// <summary>How often a leader read entries from its disk for another member.</summary>
    public long LogReads { get; set; }

    public long HashesCompared { get; set; }

    public long UndecidedHistories { get; set; }

    public long WatchEvents { get; set; }

    public long WatchesCompacted { get; set; }

    public long LeasesExpired { get; set; }

    public long LocksTaken { get; set; }

    /// <summary>Writes to the locked resource by the client with the highest token so far.</summary>
    public long WritesGuarded { get; set; }

    /// <summary>Writes that were refused because another client had the lock.</summary>
    public long WritesFenced { get; set; }

    public long MembershipChanges { get; set; }

    public void Add(Figures other)
    {
        Committed += other.Committed;
        Leaders += other.Leaders;
        Operations += other.Operations;
        Acknowledged += other.Acknowledged;
        Unknown += other.Unknown;
        Messages += other.Messages;
        Forwarded += other.Forwarded;
        ForwardedTogether += other.ForwardedTogether;
        Gatherings += other.Gatherings;
        Events += other.Events;
        Crashes += other.Crashes;
        LostWrites += other.LostWrites;
        SnapshotsSent += other.SnapshotsSent;
        SnapshotsReceived += other.SnapshotsReceived;
        SnapshotsWithEntries += other.SnapshotsWithEntries;
        SnapshotsContinued += other.SnapshotsContinued;
        QueuesFull += other.QueuesFull;
        FramesDamaged += other.FramesDamaged;
        Upgrades += other.Upgrades;
        Rollbacks += other.Rollbacks;
        NewMeanings += other.NewMeanings;
        Forced += other.Forced;
        Failovers += other.Failovers;
        Exports += other.Exports;
        TrimsAtOnce += other.TrimsAtOnce;
        FollowerWaits += other.FollowerWaits;
        LeaderWaits += other.LeaderWaits;
        Spills += other.Spills;
        LogReads += other.LogReads;
        HashesCompared += other.HashesCompared;
        MembershipChanges += other.MembershipChanges;
        LocksTaken += other.LocksTaken;
        WritesGuarded += other.WritesGuarded;
        WritesFenced += other.WritesFenced;
        LeasesExpired += other.LeasesExpired;
        WatchesCompacted += other.WatchesCompacted;
        WatchEvents += other.WatchEvents;
        UndecidedHistories += other.UndecidedHistories;
    }

    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Committed} entries, {Leaders} leaders, {Acknowledged} of {Operations} calls acknowledged, "
                + $"{Forwarded} writes brought to the leader, {ForwardedTogether} messages with several of them, "
                + $"{Gatherings} waits for more writes, {Spills} spills, {LogReads} reads of the log, "
                + $"{Crashes} crashes, {SnapshotsReceived} snapshots installed ({SnapshotsWithEntries} with entries "
                + $"behind them), {SnapshotsContinued} transfers continued, {QueuesFull} messages beyond a queue, "
                + $"{FramesDamaged} frames damaged, {Upgrades} upgrades, {Rollbacks} rollbacks, "
                + $"{NewMeanings} commands with a new meaning, {TrimsAtOnce} histories dropped at once, "
                + $"{FollowerWaits} followers and {LeaderWaits} leaders waited for a snapshot or backup, "
                + $"{MembershipChanges} changes of members, {Exports} backups, {Forced} forced to "
                + $"go on alone, {Failovers} failovers of a store, {HashesCompared} states compared, {WatchEvents} "
                + $"events watched, {LeasesExpired} leases expired, {LocksTaken} locks held, {WritesGuarded} writes "
                + $"under them and {WritesFenced} fenced, {UndecidedHistories} histories undecided, {Events} steps"
        );
}
