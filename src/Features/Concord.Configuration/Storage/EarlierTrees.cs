using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>
/// The parsed documents of one walk through the history. Successive states differ in few of them, and
/// <see cref="DocumentCache"/> keeps only the newest versions.
/// </summary>
internal sealed class EarlierTrees
{
    /// <summary>
    /// About ten megabytes. Above it all trees are dropped, since a walk rarely returns to a version.
    /// </summary>
    private const int NodesMax = 40_000;

    private readonly Dictionary<(ConfigPath Path, long Release), ConfigNode> _trees = [];
    private int _nodes;

    public ConfigNode Get(PublishedHead head, Func<ConfigNode> parse)
    {
        if (!_trees.TryGetValue((head.Path, head.Release), out var tree))
        {
            if (_nodes > NodesMax)
            {
                _trees.Clear();
                _nodes = 0;
            }

            _trees[(head.Path, head.Release)] = tree = parse();
            _nodes += tree.Nodes;
        }

        return tree;
    }
}
