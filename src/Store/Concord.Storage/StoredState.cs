using Concord.Raft;

namespace Concord.Storage;

/// <summary>The data that a replica finds when it starts.</summary>
/// <param name="Snapshot">The newest usable snapshot, which was checked completely, or null.</param>
/// <param name="Entries">The entries after the snapshot.</param>
/// <param name="Notices">Sentences for the program's log about what was repaired or skipped.</param>
public sealed record StoredState(
    SnapshotMetadata? Snapshot,
    HardState HardState,
    IReadOnlyList<LogEntry> Entries,
    IReadOnlyList<string> Notices
);
