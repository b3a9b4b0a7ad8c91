using System.Diagnostics.CodeAnalysis;

namespace Concord.Shared.Routing;

/// <summary>
/// A place in a document that steers traffic. The server has documents with lines, and a client has the flat settings
/// of a view. Both use this type. Names ignore case, as in .NET's configuration.
/// </summary>
/// <param name="name">The last part of <paramref name="path"/>.</param>
/// <param name="path">The whole key in ':' form. Empty for the document itself.</param>
/// <param name="value">Null if there is none. An empty value counts as none.</param>
/// <param name="line">From 1. 0 if it is not known.</param>
internal sealed class DocumentNode(string name, string path, string? value = null, int line = 0, int column = 0)
{
    /// <summary>So many children are searched one by one. A table would take more memory than the node.</summary>
    private const int FewChildren = 8;

    private readonly List<DocumentNode> _children = [];
    private Dictionary<string, DocumentNode>? _byName;

    /// <summary>
    /// Set if the path is made when it is needed. A view can have 200,000 nodes, and their paths can be long.
    /// </summary>
    private DocumentNode? _parent;

    public string Name { get; } = name;

    public string Path => _parent?.Path is { Length: > 0 } above ? $"{above}:{path}" : path;

    public string? Value { get; private set; } = value;

    public int Line { get; } = line;

    public int Column { get; } = column;

    /// <summary>In the order of the document.</summary>
    public IReadOnlyList<DocumentNode> Children => _children;

    /// <summary>
    /// True if there is neither a value nor anything below. An upper layer removed it, or nobody wrote it.
    /// </summary>
    public bool IsEmpty => string.IsNullOrEmpty(Value) && _children.TrueForAll(child => child.IsEmpty);

    /// <summary>Builds a document from the settings of a view.</summary>
    public static DocumentNode FromSettings(IEnumerable<KeyValuePair<string, string>> settings)
    {
        var root = new DocumentNode("", "");
        foreach (var (key, value) in settings)
        {
            var node = root;
            foreach (var part in key.Split(':'))
            {
                node = node.TryGet(part, out var child)
                    ? child
                    : node.Add(new DocumentNode(part, part) { _parent = node });
            }

            node.Value = value;
        }

        return root;
    }

    public DocumentNode Add(DocumentNode child)
    {
        _children.Add(child);
        if (_byName is not null)
        {
            _byName.TryAdd(child.Name, child);
        }
        else if (_children.Count > FewChildren)
        {
            _byName = new(StringComparer.OrdinalIgnoreCase);
            foreach (var one in _children)
            {
                _byName.TryAdd(one.Name, one);
            }
        }

        return child;
    }

    public bool TryGet(string name, [NotNullWhen(true)] out DocumentNode? child)
    {
        child = _byName is null
            ? _children.Find(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            : _byName.GetValueOrDefault(name);
        return child is not null;
    }

    /// <summary>The values below this node, with their keys relative to it. These keys may contain a ':'.</summary>
    public IEnumerable<(string Key, DocumentNode Node)> Leaves()
    {
        foreach (var child in _children)
        {
            if (!string.IsNullOrEmpty(child.Value))
            {
                yield return (child.Name, child);
            }

            foreach (var (key, node) in child.Leaves())
            {
                yield return ($"{child.Name}:{key}", node);
            }
        }
    }
}
