using Concord.Mvcc.Spilling;

namespace Concord.Mvcc;

/// <summary>
/// One version of a key, written by a put, or the tombstone of a delete. It is immutable except for the link to the
/// previous version, which a compaction cuts.
/// </summary>
public sealed class KeyVersion
{
    // Volatile, because readers can follow it while a trim cuts it. TrimHorizon explains why that is safe.
    // It is the version itself, or the ISpilledVersions in which the address finds it.
    private volatile object? _previous;
    private uint _previousAddress;

    /// <summary>
    /// Key and value are in one array, so that a version has two objects instead of three. A tombstone uses the array
    /// of its previous version, because the quota refuses no deletion. Its array is only replaced by one with the key
    /// at the same place, so a reader may see either.
    /// </summary>
    private volatile byte[] _data;
    private readonly Padding _padding;

    internal KeyVersion(
        byte[] data,
        int keyLength,
        long createRevision,
        long modRevision,
        int subRevision,
        long version,
        LeaseId lease,
        KeyVersion? previous,
        Padding padding = default
    )
    {
        _data = data;
        _padding = padding;
        KeyLength = keyLength;
        CreateRevision = createRevision;
        ModRevision = modRevision;
        SubRevision = subRevision;
        Version = version;
        Lease = lease;
        _previous = previous;
    }

    public ReadOnlyMemory<byte> Key => _data.AsMemory(_padding.Before, KeyLength);

    public ReadOnlyMemory<byte> Value => _data.AsMemory(ValueStart, Length - KeyLength);

    public ReadOnlySpan<byte> KeySpan => _data.AsSpan(_padding.Before, KeyLength);

    public ReadOnlySpan<byte> ValueSpan => _data.AsSpan(ValueStart, Length - KeyLength);

    /// <summary>The revision that created the key. Zero for a tombstone.</summary>
    public long CreateRevision { get; }

    public long ModRevision { get; }

    /// <summary>The position among the changes of one revision, starting at zero.</summary>
    public int SubRevision { get; }

    /// <summary>1 when the key is created, and one more with each put. Zero for a tombstone.</summary>
    public long Version { get; }

    public LeaseId Lease { get; }

    public bool IsTombstone => Version == 0;

    /// <summary>The bytes of key and value.</summary>
    internal int Length => IsTombstone ? KeyLength : _data.Length - _padding.Before - _padding.Between - _padding.After;

    internal int KeyLength { get; }

    internal KeyVersion? Previous => PreviousRef.Load();

    internal VersionRef PreviousRef =>
        _previous switch
        {
            null => default,
            KeyVersion version => version,
            var spilled => ((ISpilledVersions)spilled).Find(_previousAddress, ModRevision),
        };

    internal uint PreviousAddress => _previous is null ? SpilledHistory.NoAddress : _previousAddress;

    /// <summary>What this version adds to <see cref="KeySpace.SizeBytes"/>.</summary>
    internal long SizeBytes => KeySpace.VersionOverheadBytes + Length;

    /// <summary>The array with key and value, for a new version that has the same ones.</summary>
    internal (byte[] Data, Padding Padding) Stored => (_data, _padding);

    private int ValueStart => _padding.Before + KeyLength + _padding.Between;

    /// <summary>A copy for an answer, with another value and previous version. It is in no key space.</summary>
    public KeyVersion With(ReadOnlySpan<byte> value, KeyVersion? previous) =>
        new([.. KeySpan, .. value], KeyLength, CreateRevision, ModRevision, SubRevision, Version, Lease, previous);

    /// <summary>
    /// The version that was current at a revision: this one, an earlier one, or none.
    /// </summary>
    internal VersionRef AsOf(long revision)
    {
        VersionRef version = this;
        while (version.ModRevision > revision)
        {
            version = version.Previous;
        }

        return version;
    }

    internal KeyVersion WithoutLease() =>
        new(_data, KeyLength, CreateRevision, ModRevision, SubRevision, Version, LeaseId.None, Previous, _padding);

    internal bool IsNewerThan(KeyVersion other) =>
        ModRevision > other.ModRevision || (ModRevision == other.ModRevision && SubRevision > other.SubRevision);

    /// <summary>True if this is a newer version of the same key.</summary>
    internal bool Continues(KeyVersion other) => KeySpan.SequenceEqual(other.KeySpan) && IsNewerThan(other);

    /// <summary>Allowed only while a key space is being built, before anyone reads it.</summary>
    internal void LinkPrevious(KeyVersion previous)
    {
        _previous = previous;
        if (IsTombstone && _padding == previous._padding)
        {
            _data = previous._data;
        }
    }

    internal void LinkSpilled(ISpilledVersions spilled, uint address)
    {
        _previousAddress = address;
        _previous = spilled;
        DropDeletedValue();
    }

    internal void CutPrevious()
    {
        _previous = null;
        DropDeletedValue();
    }

    private void DropDeletedValue()
    {
        if (IsTombstone && _data.Length > ValueStart + _padding.After)
        {
            _data = _data.AsSpan(0, ValueStart).ToArray();
        }
    }

    /// <summary>
    /// The lengths of the bytes around key and value, if the array is the encoded command that wrote this version.
    /// </summary>
    internal readonly record struct Padding(byte Before, byte Between, byte After);
}
