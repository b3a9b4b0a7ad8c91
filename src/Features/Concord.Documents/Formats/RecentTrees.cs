namespace Concord.Documents.Formats;

/// <summary>
/// The trees of the documents that were parsed last. One edit or release reads the same text in many stages, and
/// copying a tree takes a small part of the time that parsing does. Callers get copies, because some change theirs.
/// Thread-safe.
/// </summary>
internal sealed class RecentTrees
{
    /// <summary>Enough for the layers of the applications that several threads work on.</summary>
    private const int EntriesMax = 32;

    /// <summary>A tree takes up to nine times the size of its text, so this is a few megabytes.</summary>
    private const int CharactersMax = 400_000;

    /// <summary>Aliases make many nodes from a short text.</summary>
    private const int NodeCharacters = 32;

    private readonly Lock _lock = new();

    /// <summary>The one that was used last comes last.</summary>
    private readonly List<Entry> _entries = [];

    public static RecentTrees Shared { get; } = new();

    /// <param name="isNew">As in <see cref="ConfigDocument.Parse"/>.</param>
    public ConfigNode Get(ConfigDocument document, bool isNew, Func<ConfigNode> parse)
    {
        if (Find(document, isNew) is { } known)
        {
            return known.Copy();
        }

        var tree = parse();
        var characters = Math.Max(document.Content.Length, NodeCharacters * tree.Nodes);
        if (characters <= CharactersMax)
        {
            Keep(new(document, isNew, tree.Copy(), characters));
        }

        return tree;
    }

    private ConfigNode? Find(ConfigDocument document, bool isNew)
    {
        lock (_lock)
        {
            var at = _entries.FindLastIndex(one => one.Serves(document, isNew));
            if (at < 0)
            {
                return null;
            }

            var found = _entries[at];
            _entries.RemoveAt(at);
            _entries.Add(found);
            return found.Tree;
        }
    }

    private void Keep(Entry entry)
    {
        lock (_lock)
        {
            _entries.Add(entry);
            while (_entries.Count > EntriesMax || _entries.Sum(static one => one.Characters) > CharactersMax)
            {
                _entries.RemoveAt(0);
            }
        }
    }

    private sealed record Entry(ConfigDocument Document, bool IsNew, ConfigNode Tree, int Characters)
    {
        /// <summary>The stricter checks only refuse, so their tree also serves a lenient reading.</summary>
        public bool Serves(ConfigDocument other, bool isNew) =>
            (IsNew || !isNew)
            && (!Document.IsReleased || other.IsReleased)
            && (Document.Format, Document.KeepsReferences is true, Document.HasOldRules)
                == (other.Format, other.KeepsReferences is true, other.HasOldRules)
            && Document.Content == other.Content;
    }
}
