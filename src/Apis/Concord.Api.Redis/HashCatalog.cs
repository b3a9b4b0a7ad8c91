using System.Collections.Concurrent;
using Concord.Admission;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Mvcc;
using Concord.Settings;

namespace Concord.Api.Redis;

/// <summary>
/// The hashes that clients have read. Each is made when the first client asks for it after a release that concerns it.
/// After that, a read checks whether there was another release, and looks the key up in a table.
/// </summary>
/// <param name="store">The store with the rights of the server itself. The caller checks who may read a hash.</param>
public sealed class HashCatalog(ConfigStore store, HashNames names, ServerOptions options)
{
    /// <summary>
    /// Memory for the hashes of one release. A thousand services with fifty settings each take some 3 MB. If a client
    /// keeps asking for new names, all hashes are dropped and made again.
    /// </summary>
    private static readonly long BytesMax = ResourceLimits.HashBytes(ProcessLimits.MemoryBytes);

    private Generation _current = new(0, null);
    private volatile Seen? _seen;

    /// <summary>
    /// The newest release in a state of the store. It is remembered because most reads come between two writes.
    /// </summary>
    private sealed record Seen(long StoreRevision, long Revision);

    /// <summary>The hashes that were made since a release.</summary>
    /// <param name="Revision">The revision of the release.</param>
    /// <param name="Before">The hashes of the release before. Many are still right.</param>
    private sealed record Generation(long Revision, ConcurrentDictionary<string, EncodedHash>? Before)
    {
        /// <summary>A key and its place in the table.</summary>
        private const int EntryBytes = 96;

        private readonly ConcurrentDictionary<byte[], EncodedHash> _keys = new(KeyBytes.Comparer);
        private long _bytes;

        /// <summary>
        /// The hashes by the layers that they are made of. The defaults of an application serve any environment, so one
        /// hash can have any number of keys, and a single command may name twenty thousand of them.
        /// </summary>
        public ConcurrentDictionary<string, EncodedHash> Hashes { get; } = new(StringComparer.Ordinal);

        public bool TryGet(ReadOnlySpan<byte> key, out EncodedHash? hash) =>
            _keys.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out hash);

        /// <summary>False if there is no room.</summary>
        public bool TryAdd(ReadOnlySpan<byte> key, string layers, EncodedHash hash)
        {
            var isNew = Hashes.TryAdd(layers, hash);
            _keys.TryAdd(key.ToArray(), hash);
            return Interlocked.Add(ref _bytes, EntryBytes + key.Length + (isNew ? hash.Bytes + (2 * layers.Length) : 0))
                <= BytesMax;
        }
    }

    /// <summary>Finds the hash of a key in a state.</summary>
    /// <param name="mayMake">The caller has a place for this work, which can take tens of megabytes.</param>
    /// <param name="hash">Null if there is none.</param>
    /// <param name="search">Limits the search of a caller without a place.</param>
    /// <returns>False if the caller needs a place, because the hash has to be made or the search is long.</returns>
    public bool TryFind(
        KeySpaceView view,
        ReadOnlySpan<byte> key,
        bool mayMake,
        out EncodedHash? hash,
        ShortSearch? search = null
    )
    {
        var revision = RevisionOf(view);
        var generation = Volatile.Read(ref _current);
        if (revision > generation.Revision)
        {
            generation = Next(revision, generation);
        }

        // A transaction may read a state from before the newest release. What it finds there is not kept.
        var isCurrent = revision == generation.Revision;
        if (isCurrent && generation.TryGet(key, out hash))
        {
            return true;
        }

        hash = null;
        if (search?.TryStep() == false)
        {
            return false;
        }

        if (names.Parse(key) is not { } name)
        {
            return true;
        }

        var state = store.State(view);
        if ((search is null ? ViewLayers.Of(state, name) : search.LayersOf(state, name)) is not { } layers)
        {
            return false;
        }

        var text = TextOf(name, layers);
        hash = generation.Hashes.GetValueOrDefault(text) ?? generation.Before?.GetValueOrDefault(text);
        if (hash is null && HasOwn(name, layers))
        {
            if (!mayMake)
            {
                return false;
            }

            hash = Make(state, name);
        }

        if (hash is not null && isCurrent && !generation.TryAdd(key, text, hash))
        {
            Interlocked.CompareExchange(ref _current, new(revision, null), generation);
        }

        return true;
    }

    private EncodedHash? Make(ConfigState state, ViewKey name) =>
        ResolvedView.Of(state, name) is { Settings.Count: > 0 } view ? new(view, options.RedisSeparator) : null;

    /// <summary>
    /// Views with the same text have the same settings, whatever their environment is called. A release is identified
    /// by its revision, because release numbers begin again if somebody deletes all configurations.
    /// </summary>
    internal static string TextOf(ViewKey key, ViewLayers layers) =>
        $"{key.Application}/{string.Join('+', key.Names)}|"
        + string.Join('|', layers.Layers.Select(static layer => $"{layer.Head.Path.Text}#{layer.Head.Revision}"));

    /// <summary>A view exists if it has settings, and not only imported ones.</summary>
    public static bool Exists(ResolvedView view) => view.Settings.Count > 0 && HasOwn(view.Key, view.Layers);

    /// <summary>False if the view cannot exist, so it need not be resolved.</summary>
    public static bool HasOwn(ViewKey key, ViewLayers layers) =>
        layers.Layers.Any(layer =>
            layer.Head.Path.Application == key.Application && key.Names.Contains(layer.Head.Path.Name)
        );

    private Generation Next(long revision, Generation before)
    {
        // If two threads come at once, one makes the table and both use it.
        var next = new Generation(revision, before.Hashes);
        var found = Interlocked.CompareExchange(ref _current, next, before);
        return ReferenceEquals(found, before) ? next : found;
    }

    /// <summary>The revision of the newest release in a state.</summary>
    public long RevisionOf(KeySpaceView view)
    {
        var seen = _seen;
        if (seen is null || seen.StoreRevision != view.Revision)
        {
            _seen = seen = new(view.Revision, view.Get(ConfigKeys.Counter.Span)?.ModRevision ?? 0);
        }

        return seen.Revision;
    }
}
