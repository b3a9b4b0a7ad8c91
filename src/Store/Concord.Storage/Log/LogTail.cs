using Concord.Raft;

namespace Concord.Storage;

/// <summary>What a log store needs to know to continue an existing log.</summary>
internal sealed record LogTail(
    IReadOnlyList<SegmentName> SealedSegments,
    uint Chain,
    LogIndex LastIndex,
    HardState HardState,
    LogPosition Snapshot
);
