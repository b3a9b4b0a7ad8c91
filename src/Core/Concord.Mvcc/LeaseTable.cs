using System.Collections.Immutable;

namespace Concord.Mvcc;

/// <summary>A lease and its keys, in key order.</summary>
internal sealed record Lease(long TtlSeconds, ImmutableSortedSet<byte[]> Keys)
{
    public static readonly ImmutableSortedSet<byte[]> NoKeys = ImmutableSortedSet.Create<byte[]>(KeyComparer.Instance);
}

/// <summary>The leases and their keys. Readers get immutable copies, which share most of their data.</summary>
internal sealed class LeaseTable
{
    private readonly ImmutableSortedDictionary<LeaseId, Lease>.Builder _leases =
        ImmutableSortedDictionary.CreateBuilder<LeaseId, Lease>();

    /// <summary>The memory of the leases, and of the copies that they have of their keys.</summary>
    public long SizeBytes { get; private set; }

    public IReadOnlyDictionary<LeaseId, Lease> Entries => _leases;

    public ImmutableSortedDictionary<LeaseId, Lease> Freeze() => _leases.ToImmutable();

    public bool Contains(LeaseId id) => _leases.ContainsKey(id);

    public Lease? Find(LeaseId id) => _leases.GetValueOrDefault(id);

    public void Add(LeaseId id, long ttlSeconds) => Add(id, new Lease(ttlSeconds, Lease.NoKeys));

    public void Add(LeaseId id, long ttlSeconds, IEnumerable<byte[]> keys) =>
        Add(id, new Lease(ttlSeconds, Lease.NoKeys.Union(keys)));

    public void Remove(LeaseId id)
    {
        SizeBytes -= SizeOf(_leases[id]);
        _leases.Remove(id);
    }

    /// <summary>Detaches a key from one lease and attaches it to another. Either may be none.</summary>
    public void Move(ReadOnlySpan<byte> key, LeaseId from, LeaseId to)
    {
        if (from == to)
        {
            return;
        }

        var copy = key.ToArray();
        if (!from.IsNone && _leases.TryGetValue(from, out var former))
        {
            _leases[from] = former with { Keys = former.Keys.Remove(copy) };
            SizeBytes -= SizeOf(copy);
        }

        if (!to.IsNone)
        {
            var lease = _leases[to];
            _leases[to] = lease with { Keys = lease.Keys.Add(copy) };
            SizeBytes += SizeOf(copy);
        }
    }

    /// <summary>
    /// Detaches the keys in a range from a lease, from <paramref name="first"/> on. This copies each node of its set at
    /// most once, while <see cref="Move"/> copies a whole path for each key. All other writes wait meanwhile.
    /// </summary>
    public void Detach(LeaseId id, ReadOnlySpan<byte> first, KeyRange range)
    {
        var lease = _leases[id];
        var place = lease.Keys.IndexOf(first.ToArray());
        ImmutableSortedSet<byte[]>.Builder? kept = null;
        for (var i = place >= 0 ? place : ~place; i < lease.Keys.Count; i++)
        {
            var key = lease.Keys[i];
            if (!range.Contains(key))
            {
                break;
            }

            (kept ??= lease.Keys.ToBuilder()).Remove(key);
            SizeBytes -= SizeOf(key);
        }

        if (kept is not null)
        {
            _leases[id] = lease with { Keys = kept.ToImmutable() };
        }
    }

    private static long SizeOf(byte[] key) => KeySpace.LeasedKeyOverheadBytes + key.Length;

    private static long SizeOf(Lease lease) => KeySpace.LeaseBytes + (lease.Keys.IsEmpty ? 0 : lease.Keys.Sum(SizeOf));

    private void Add(LeaseId id, Lease lease)
    {
        _leases.Add(id, lease);
        SizeBytes += SizeOf(lease);
    }
}
