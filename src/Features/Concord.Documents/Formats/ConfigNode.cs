using System.Diagnostics.CodeAnalysis;

namespace Concord.Documents.Formats;

/// <summary>
/// The kind of a value in its document. Clients get every value as text. In a rendered document, each value has its
/// kind again.
/// </summary>
public enum ScalarKind : byte
{
    Text,
    Number,
    Boolean,
    Null,

    /// <summary>
    /// <c>{}</c>. It is a setting too, because an entry of a dictionary or of a list may consist of nothing else.
    /// </summary>
    EmptyObject,
    EmptyList,
}

public static class ScalarKinds
{
    /// <summary>The name of the type in JSON Schema.</summary>
    public static string Word(this ScalarKind kind) =>
        kind switch
        {
            ScalarKind.Number => "number",
            ScalarKind.Boolean => "boolean",
            ScalarKind.Null => "null",
            ScalarKind.EmptyObject => "object",
            ScalarKind.EmptyList => "array",
            _ => "string",
        };
}

/// <param name="Text">
/// The value as clients get it: <c>true</c> for a JSON true, numbers as written, empty for null.
/// </param>
/// <param name="Line">Its line in the document, from 1; 0 if unknown.</param>
/// <param name="Layer">Which layer of a view it comes from, counted from the lowest; 0 in a document by itself.</param>
public readonly record struct ConfigValue(string Text, ScalarKind Kind, int Line, int Column, int Layer = 0)
{
    /// <summary>
    /// Follows .NET's JSON provider: <c>null</c> and <c>{}</c> are null, and <c>[]</c> is an empty text.
    /// </summary>
    public bool IsNull => Kind is ScalarKind.Null or ScalarKind.EmptyObject;

    /// <summary>The text has the masks of a value that was decrypted for delivery.</summary>
    public bool IsMasked { get; init; }

    /// <summary>A YAML key with nothing after it, as when all its settings are commented out. It is null.</summary>
    public bool IsBlank { get; init; }

    /// <summary>The text is one reference, so the value gets the type of the key that it names.</summary>
    public bool TakesType { get; init; }

    /// <summary>
    /// The type that a typed client receives. In a format without types, <c>true</c> and <c>false</c> are booleans,
    /// because the string "false" is true in Python and JavaScript.
    /// </summary>
    /// <param name="format">That of the value's document.</param>
    public ScalarKind TypeIn(ConfigFormat format) =>
        Kind switch
        {
            ScalarKind.Text when !format.HasTypes() && bool.TryParse(Text, out _) => ScalarKind.Boolean,
            ScalarKind.Number when !TakesType && JsonNumber.From(Text) is null => ScalarKind.Text,
            _ => Kind,
        };
}

/// <summary>
/// One place in the tree of a document. It is a value, an object or a list. In formats with flat keys it can be a value
/// and have children as well (<c>a=1</c>, <c>a.b=2</c>). Names are compared without regard to case, as in .NET's
/// configuration.
/// </summary>
public sealed class ConfigNode(string name)
{
    /// <summary>
    /// A single child. A dictionary takes three times the memory of a node, and in a tree with many more groups than
    /// values, most groups have one child.
    /// </summary>
    private ConfigNode? _only;

    /// <summary>Null while there are fewer than two children.</summary>
    private Dictionary<string, ConfigNode>? _children;

    /// <summary>The name as written. In a merged tree, it is the spelling of the lowest layer.</summary>
    public string Name { get; set; } = name;

    public ConfigValue? Value { get; set; }

    /// <summary>The children are elements named 0, 1, …; an empty list has none.</summary>
    public bool IsList { get; set; }

    /// <summary>The document has this name and that of its parent as one name, with a colon between them.</summary>
    public bool IsJoined { get; set; }

    /// <summary>Set at the top of a document: see <see cref="ConfigDocument.HasOldRules"/>.</summary>
    public bool HasOldRules { get; internal set; }

    /// <summary>False if no child has a dot in its name.</summary>
    internal bool HasDottedChild { get; private set; }

    /// <summary>True for an empty object, an empty list, and an XML element without content.</summary>
    public bool IsEmpty => Value is null && _only is null && _children is null;

    /// <summary>In the order of the document.</summary>
    public IReadOnlyCollection<ConfigNode> Children =>
        _children?.Values ?? (IReadOnlyCollection<ConfigNode>)(_only is null ? [] : [_only]);

    /// <summary>How many groups and values there are at and below this place.</summary>
    public int Nodes => 1 + Children.Sum(static child => child.Nodes);

    public bool TryGet(string name, [NotNullWhen(true)] out ConfigNode? child)
    {
        child = IsOnly(name) ? _only : _children?.GetValueOrDefault(name);
        return child is not null;
    }

    /// <summary>The node at the end of these names. Null if there is none.</summary>
    public ConfigNode? At(IEnumerable<string> names) =>
        names.Aggregate((ConfigNode?)this, static (node, name) => node?.TryGet(name, out var one) is true ? one : null);

    /// <summary>Returns the child with this name. Creates it if it does not exist.</summary>
    public ConfigNode Child(string name)
    {
        if (!TryGet(name, out var child))
        {
            child = new(name);
            Replace(child);
        }

        return child;
    }

    /// <summary>Puts a child in the place of the one with the same name, if there is one.</summary>
    public void Replace(ConfigNode child)
    {
        HasDottedChild |= child.Name.Contains('.', StringComparison.Ordinal);
        if (_children is null && (_only is null || IsOnly(child.Name)))
        {
            _only = child;
            return;
        }

        _children ??= new(StringComparer.OrdinalIgnoreCase) { [_only!.Name] = _only };
        _children[child.Name] = child;
        _only = null;
    }

    /// <summary>True if both trees have the same keys and texts. It ignores order, case and types.</summary>
    public bool HasSettingsOf(ConfigNode other) =>
        (IsList, Value?.Text, Value?.IsNull, Children.Count)
            == (other.IsList, other.Value?.Text, other.Value?.IsNull, other.Children.Count)
        && Children.All(child => other.TryGet(child.Name, out var same) && child.HasSettingsOf(same));

    /// <summary>A tree that shares no node with this one.</summary>
    internal ConfigNode Copy()
    {
        var copy = (ConfigNode)MemberwiseClone();
        copy._only = _only?.Copy();
        if (_children is not null)
        {
            copy._children = new(_children, StringComparer.OrdinalIgnoreCase);
            foreach (var (key, child) in _children)
            {
                copy._children[key] = child.Copy();
            }
        }

        return copy;
    }

    internal void Remove(ConfigNode child)
    {
        var others = Children.Where(one => one != child).ToList();
        (_only, _children) = (null, null);
        others.ForEach(Replace);
    }

    /// <summary>The value of an empty place: <c>{}</c> or <c>[]</c>.</summary>
    public ConfigValue Emptiness(int layer = 0) =>
        new("", IsList ? ScalarKind.EmptyList : ScalarKind.EmptyObject, 0, 0, layer);

    private bool IsOnly(string child) => child.Equals(_only?.Name, StringComparison.OrdinalIgnoreCase);
}
