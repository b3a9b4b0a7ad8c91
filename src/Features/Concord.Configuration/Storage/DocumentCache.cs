using System.Collections.Concurrent;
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

    private readonly ConcurrentDictionary<(ConfigPath Path, bool IsStaged), Entry> _trees = new();
    private long _characters;

    /// <summary>Characters of the documents that are kept.</summary>
    internal long Characters => Interlocked.Read(ref _characters);

    private sealed record Entry(long Revision, long History, ConfigNode Tree, int Characters);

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

    private void Keep((ConfigPath, bool) slot, Entry? known, Entry entry)
    {
        if (known is null ? !_trees.TryAdd(slot, entry) : !_trees.TryUpdate(slot, entry, known))
        {
            return;
        }

        if (Interlocked.Add(ref _characters, entry.Characters - (known?.Characters ?? 0)) > CharactersMax)
        {
            foreach (var (old, dropped) in _trees)
            {
                if (_trees.TryRemove(KeyValuePair.Create(old, dropped)))
                {
                    Interlocked.Add(ref _characters, -dropped.Characters);
                }
            }
        }
    }
}
