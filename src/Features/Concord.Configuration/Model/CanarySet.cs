using System.Buffers.Binary;

namespace Concord.Configuration.Model;

/// <summary>
/// The instances that get the release of a rollout: their keys, sorted and big endian. It is searched as it is stored,
/// so a read decodes nothing. Immutable.
/// </summary>
public readonly record struct CanarySet(ReadOnlyMemory<byte> Bytes)
{
    public int Count => Bytes.Length / sizeof(ulong);

    /// <summary>
    /// FNV-1a with the finalizer of SplitMix64; a part of the stored format. Shares take instances in the order of
    /// their keys, so each release has other canaries.
    /// </summary>
    public static ulong KeyOf(long release, string instance)
    {
        unchecked
        {
            var hash = 0xcbf29ce484222325 + (ulong)release;
            foreach (var character in instance)
            {
                hash = (hash ^ character) * 0x100000001b3;
            }

            hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
            hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
            return hash ^ (hash >> 31);
        }
    }

    public bool Contains(ulong key)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = At(middle) < key ? (middle + 1, high) : (low, middle);
        }

        return low < Count && At(low) == key;
    }

    public CanarySet With(IEnumerable<ulong> added) => Replacing([], added);

    public CanarySet Replacing(IEnumerable<ulong> removed, IEnumerable<ulong> added)
    {
        var keys = Enumerable.Range(0, Count).Select(At).Except(removed).Union(added).Order().ToList();
        var bytes = new byte[keys.Count * sizeof(ulong)];
        for (var i = 0; i < keys.Count; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(i * sizeof(ulong)), keys[i]);
        }

        return new(bytes);
    }

    private ulong At(int index) => BinaryPrimitives.ReadUInt64BigEndian(Bytes.Span[(index * sizeof(ulong))..]);
}
