using Concord.Mvcc.Spilling;

namespace Concord.Mvcc;

/// <summary>
/// Consecutive changes of a <see cref="ChangeLog"/>. A slot has a version, or its address after it was spilled.
/// </summary>
/// <param name="first">The revision and the sub-revision of the first change.</param>
internal sealed class ChangeChunk((long Revision, int SubRevision) first)
{
    /// <summary>These are 8 KiB of references, which is little to copy when the oldest chunk is shortened.</summary>
    public const int Size = 1024;

    /// <summary>Null when all versions are spilled.</summary>
    private volatile Slot[]? _versions = new Slot[Size];
    private uint[]? _addresses;
    private int _spilled;

    public bool BeginsAfter(KeyVersion change) => first.CompareTo((change.ModRevision, change.SubRevision)) > 0;

    public VersionRef Get(int slot, SpilledHistory spilled) =>
        _versions?[slot].Version is { } version ? version : spilled.Find(_addresses![slot], long.MaxValue);

    public void Set(int slot, KeyVersion change) => _versions![slot].Version = change;

    /// <summary>-1 if the change is not here.</summary>
    public int SlotOf(KeyVersion change)
    {
        // This is the right slot if each revision has one change.
        var guess = (int)((change.ModRevision - first.Revision) & (Size - 1));
        var versions = _versions ?? [];
        for (var tries = 0; tries < versions.Length; tries++)
        {
            var slot = (guess + tries) & (Size - 1);
            if (versions[slot].Version == change)
            {
                return slot;
            }
        }

        return -1;
    }

    public void Spill(int slot, uint address)
    {
        (_addresses ??= new uint[Size])[slot] = address;
        _versions![slot].Version = null;
        if (++_spilled == Size)
        {
            _versions = null;
        }
    }

    /// <summary>A copy that does not keep the versions before a slot in memory.</summary>
    public ChangeChunk From(int slot)
    {
        var copy = new ChangeChunk(first) { _addresses = _addresses?[..] };
        _versions?.AsSpan(slot).CopyTo(copy._versions.AsSpan(slot));
        return copy;
    }

    private struct Slot
    {
        /// <summary>It is volatile, so that a reader who finds no version sees the address.</summary>
        public volatile KeyVersion? Version;
    }
}
