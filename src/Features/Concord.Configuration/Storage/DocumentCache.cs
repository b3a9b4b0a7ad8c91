using System.Collections.Concurrent;
using Concord.Admission;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>
/// The trees of published documents. There is one for each configuration, because views are made of the newest
/// releases, and one more for the canaries of a rollout.
/// All views share the trees and must not change them.
/// </summary>
/// <remarks>
/// The revision that wrote a release identifies it. When somebody deletes everything that the configuration centre
/// stores, the numbers of the releases begin again, but revisions continue.
/// </remarks>
public sealed class DocumentCache
{
    /// <summary>
    /// The limit for the characters of the cached documents. A tree takes up to nine times the size of its text. Above
    /// this limit, all trees are dropped. That is rare, and it is simpler than tracking which tree was used last. 32
    /// million characters are ten thousand documents of 3 KB. The limit is lower where memory is small.
    /// </summary>
    private static readonly long CharactersMax = Math.Clamp(
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 128,
        2_000_000,
        32_000_000
    );

    /// <summary>
    /// The minimum size that is counted for a group or a value. It takes nine times as much memory, even if its name is
    /// empty.
    /// </summary>
    private const int NodeCharacters = 32;

    /// <summary>The flattened forms of a thousand applications with three environments need half of the most.</summary>
    private static readonly long AttachedBytesMax = Math.Min(256 << 20, ProcessLimits.MemoryBytes / 64);

    private readonly ConcurrentDictionary<(ConfigPath Path, bool IsStaged), Entry> _trees = new();
    private long _characters;
    private long _attachedBytes;

    /// <summary>Characters of the documents that are kept.</summary>
    internal long Characters => Interlocked.Read(ref _characters);

    internal long AttachedBytes => Interlocked.Read(ref _attachedBytes);

    private sealed record Entry(long Revision, long History, ConfigNode Tree, int Characters)
    {
        public object? Attached { get; init; }

        public long AttachedBytes { get; init; }
    }

    /// <param name="revision">The revision of the document's release.</param>
    /// <param name="history">See <see cref="ConfigState.HistoryRevision"/>.</param>
    public ConfigNode Get(
        ConfigPath path,
        long revision,
        Func<ConfigDocument> read,
        long history = 0,
        bool isStaged = false
    )
    {
        var known = _trees.GetValueOrDefault((path, isStaged));
        if (known?.Revision == revision && known.History == history)
        {
            return known.Tree;
        }

        var document = read();
        var tree = document.Parse(path.Name);
        if ((known?.Revision ?? 0) < revision || (known?.Revision == revision && known.History < history))
        {
            // The path is kept too, and its names and labels may take more memory than a small tree.
            var characters = Math.Max(document.Content.Length, NodeCharacters * tree.Nodes);
            Keep((path, isStaged), known, new(revision, history, tree, characters + (path.HeldBytes / 9)));
        }

        return tree;
    }

    /// <summary>Keeps the flattened form of a cached tree alive as long as the tree, if there is room.</summary>
    internal void Attach((ConfigPath, bool) slot, ConfigNode tree, object flattened, long bytes)
    {
        if (
            AttachedBytes + bytes <= AttachedBytesMax
            && _trees.GetValueOrDefault(slot) is { Attached: null } known
            && known.Tree == tree
            && _trees.TryUpdate(slot, known with { Attached = flattened, AttachedBytes = bytes }, known)
        )
        {
            Interlocked.Add(ref _attachedBytes, bytes);
        }
    }

    private void Keep((ConfigPath, bool) slot, Entry? known, Entry entry)
    {
        if (known is null ? !_trees.TryAdd(slot, entry) : !_trees.TryUpdate(slot, entry, known))
        {
            return;
        }

        Interlocked.Add(ref _attachedBytes, -known?.AttachedBytes ?? 0);
        if (Interlocked.Add(ref _characters, entry.Characters - (known?.Characters ?? 0)) > CharactersMax)
        {
            foreach (var (old, dropped) in _trees)
            {
                if (_trees.TryRemove(KeyValuePair.Create(old, dropped)))
                {
                    Interlocked.Add(ref _characters, -dropped.Characters);
                    Interlocked.Add(ref _attachedBytes, -dropped.AttachedBytes);
                }
            }
        }
    }
}
