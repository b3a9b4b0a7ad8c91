using System.Runtime.CompilerServices;
using Concord.Mvcc.Spilling;

namespace Concord.Mvcc;

/// <summary>
/// Refers to a version in memory, to a spilled one, or to none. Its properties never wait for the disk.
/// </summary>
internal readonly struct VersionRef
{
    private const int NotSpilled = -1;

    private readonly object? _holder;

    public VersionRef(SpillRun run, int index) => (_holder, Index) = (run, index);

    private VersionRef(KeyVersion? version) => (_holder, Index) = (version, NotSpilled);

    public bool Exists => _holder is not null;

    /// <summary>A checked cast would read the object, which is rarely in the cache of the processor.</summary>
    public KeyVersion? InMemory => Index == NotSpilled ? Unsafe.As<KeyVersion>(_holder) : null;

    public SpillRun? Run => Index == NotSpilled ? null : (SpillRun?)_holder;

    /// <summary>The place in the <see cref="Run"/>.</summary>
    public int Index { get; }

    /// <summary>Zero if there is no version.</summary>
    public long ModRevision => InMemory?.ModRevision ?? Run?.ModRevision(Index) ?? 0;

    /// <summary>True for a version that is not a tombstone.</summary>
    public bool IsLive => !(InMemory?.IsTombstone ?? Run?.IsTombstone(Index) ?? true);

    /// <inheritdoc cref="KeyVersion.Length"/>
    public int Length => InMemory?.Length ?? (Run?.RecordLength(Index) - SpillRecord.HeadBytes) ?? 0;

    /// <inheritdoc cref="KeyVersion.SizeBytes"/>
    public long SizeBytes => KeySpace.VersionOverheadBytes + Length;

    public VersionRef Previous => InMemory is { } version ? version.PreviousRef : Run!.Previous(Index);

    public static implicit operator VersionRef(KeyVersion? version) => new(version);

    /// <summary>Null if there is no version, or if a trim has dropped it (see <see cref="TrimHorizon"/>).</summary>
    public KeyVersion? Load() => InMemory ?? Run?.Load(Index);

    /// <inheritdoc cref="SpillRun.Read"/>
    public KeyVersion? Read() => InMemory ?? Run?.Read(Index);

    public void CutPrevious()
    {
        InMemory?.CutPrevious();
        Run?.LinkPrevious(Index, SpilledHistory.NoAddress);
    }
}
