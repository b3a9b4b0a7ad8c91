using System.Collections.Concurrent;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Mvcc;
using Concord.Settings;

namespace Concord.Api.Redis;

/// <summary>
/// The encoded hashes of the keys that clients have read, and the keys that they found missing. A read looks its key up
/// and checks the version of the entry. Thread-safe.
/// </summary>
/// <param name="reader">Has the rights of the server. Callers check <see cref="HashEntry.Access"/>.</param>
internal sealed class HashCatalog(ConfigReader reader, HashNames names, ServerOptions options)
{
    /// <summary>An entry in the tables, without its texts.</summary>
    private const int EntryBytes = 192;

    /// <summary>
    /// A thousand services with fifty settings each take some 5 MB. If a client keeps asking for new names, all hashes
    /// are dropped and encoded again.
    /// </summary>
    private static readonly long BytesMax = ResourceLimits.HashBytes(ProcessLimits.MemoryBytes);

    private volatile Tables _tables = new();

    /// <summary>A cache hit, which needs no permit.</summary>
    /// <param name="found">Null if the key does not exist in this state.</param>
    /// <returns>False if the caller must use <see cref="Get"/>.</returns>
    public bool TryGet(KeySpaceView state, ReadOnlySpan<byte> key, out HashEntry? found)
    {
        var isHit =
            _tables.Keys.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var entry)
            && entry.Version.IsCurrent(state);
        found = isHit ? entry!.Found : null;
        return isHit;
    }

    /// <summary>True if the key is known to be the same in both states.</summary>
    public bool IsUnchanged(ReadOnlySpan<byte> key, KeySpaceView before, KeySpaceView after) =>
        before.Revision == after.Revision
        || (TryGet(before, key, out var old) && TryGet(after, key, out var now) && old?.Hash == now?.Hash);

    /// <summary>The hash of a key; null if there is none. The caller holds a permit.</summary>
    public HashEntry? Get(KeySpaceView state, ReadOnlySpan<byte> key, WorkDeadline deadline)
    {
        deadline.Check();
        if (TryGet(state, key, out var found) || names.Parse(key) is not { } name)
        {
            return found;
        }

        var snapshot = reader.At(state, deadline);
        var selection = snapshot.Select(new(name));
        var (tables, fingerprint) = (_tables, selection.Fingerprint);
        var bytes = EntryBytes + key.Length + selection.Version.HeldBytes;
        if (!tables.TryShare(fingerprint, out var hash) && ViewOf(snapshot, selection) is { } view)
        {
            hash = new(view, options.RedisSeparator);
            tables.Hashes[fingerprint] = new(hash);
            bytes += hash.Bytes + (sizeof(char) * fingerprint.Length);
        }

        found = hash is null ? null : new(hash, hash.Access.Within(selection.Layers));
        tables.Keys[key.ToArray()] = new(found, selection.Version);
        if (tables.Count(bytes) > BytesMax)
        {
            _tables = new();
        }

        return found;
    }

    /// <summary>
    /// Null if the key does not exist: it needs settings, and not only imported ones. Clients may name any number of
    /// missing configurations, so their imports are not resolved.
    /// </summary>
    internal static ResolvedView? ViewOf(ConfigSnapshot snapshot, ViewSelection selection) =>
        selection.HasOwnLayers && snapshot.Get(selection) is { Settings.Count: > 0 } view ? view : null;

    private sealed record Entry(HashEntry? Found, SourceVersion Version);

    private sealed class Tables
    {
        private long _bytes;

        public ConcurrentDictionary<byte[], Entry> Keys { get; } = new(KeyBytes.Comparer);

        /// <summary>
        /// By fingerprint. The defaults of an application serve any environment, so one hash can have any number of
        /// keys. The references are weak, so that the hash of an earlier release leaves with its last key.
        /// </summary>
        public ConcurrentDictionary<string, WeakReference<EncodedHash>> Hashes { get; } = new(StringComparer.Ordinal);

        public bool TryShare(string fingerprint, out EncodedHash? hash)
        {
            hash = null;
            return Hashes.TryGetValue(fingerprint, out var known) && known.TryGetTarget(out hash);
        }

        /// <summary>Returns the size of everything that was added so far.</summary>
        public long Count(long bytes) => Interlocked.Add(ref _bytes, bytes);
    }
}
