using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>
/// Builds the tree of one document. All readers use it. It splits names at ':', checks the limits, and refuses a key
/// that is written twice. Such a key is nearly always a mistake, and formats differ in which of the two wins.
/// </summary>
/// <param name="keepsReferences">As <see cref="ConfigDocument.KeepsReferences"/>.</param>
/// <param name="isNew">As in <see cref="ConfigDocument.Parse"/>.</param>
public sealed class DocumentTree(bool keepsReferences, bool isNew)
{
    public const string DocumentField = "document.content";

    // Aliases of YAML repeat a text thousands of times. Its copies are shared, because caches and releases estimate the
    // memory of a tree from the length of its document and from the number of its nodes.
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _escaped = new(ReferenceEqualityComparer.Instance);

    private int _keys;
    private int _nodes;
    private int _characters;

    public bool KeepsReferences => keepsReferences;

    public bool IsNew => isNew;

    /// <summary>As <see cref="ConfigDocument.IsReleased"/>.</summary>
    public bool IsReleased { get; init; }

    public ConfigNode Root { get; } = new("");

    internal ConfigFormat Format { get; init; }

    /// <param name="isBlank">As <see cref="ConfigValue.IsBlank"/>.</param>
    public void SetValue(ConfigNode node, string text, ScalarKind kind, int line, int column, bool isBlank = false)
    {
        if (node.Value is { } first)
        {
            throw Malformed(
                $"The key '{node.Name}' is written twice (first in line {first.Line}).",
                "Remove one of the two; keys that differ only in case are the same key.",
                line,
                column
            );
        }

        Count(line, column);
        _characters += text.Length;
        if (_characters > ConfigLimits.ExpandedCharacters && !IsReleased)
        {
            throw TooLarge(
                $"The values of the document have more than {ConfigLimits.ExpandedCharacters} "
                    + $"characters after its aliases are expanded.",
                "Use fewer aliases of long texts.",
                line,
                column
            );
        }

        node.Value = new(keepsReferences ? Escaped(text) : text, kind, line, column)
        {
            IsBlank = isBlank && !Root.HasOldRules,
            TakesType = !keepsReferences && !Root.HasOldRules && ReferenceText.IsOneReference(text),
        };
    }

    /// <summary>Marks a node as a list, which must be new.</summary>
    public static void BeginList(ConfigNode node, int line, int column)
    {
        if (node.IsList || node.Value is not null || node.Children.Count > 0)
        {
            throw Malformed(
                $"The key '{node.Name}' is written twice.",
                "Remove one of the two; keys that differ only in case are the same key.",
                line,
                column
            );
        }

        node.IsList = true;
    }

    /// <summary>
    /// The node for a name in an object. <c>a:b</c> is <c>b</c> in <c>a</c>, as in .NET's keys. Typed clients get it as
    /// one name, except at the top of JSON, where it is .NET's usual way to write a key.
    /// </summary>
    public ConfigNode Descend(ConfigNode parent, string name, int line, int column)
    {
        CheckLength(name, line, column);
        var node = parent;
        var rest = name.AsSpan();
        for (var depth = 1; ; depth++)
        {
            CheckDepth(depth, line, column);
            var colon = rest.IndexOf(KeyText.Separator);
            node = Child(node, Shared(colon < 0 ? rest : rest[..colon]), line, column);
            if (depth > 1 && (parent != Root || Format != ConfigFormat.Json))
            {
                Join(node);
            }

            if (colon < 0)
            {
                return node;
            }

            rest = rest[(colon + 1)..];
        }
    }

    /// <summary>Notes that a colon stands before a name. In formats without nesting, it only separates.</summary>
    internal void Join(ConfigNode node) => node.IsJoined |= Format.HasTypes() && !Root.HasOldRules;

    /// <summary>Returns the child with this name. Creates it if it does not exist.</summary>
    public ConfigNode Child(ConfigNode parent, string name, int line, int column)
    {
        if (parent.TryGet(name, out var child))
        {
            return child;
        }

        if (++_nodes > ConfigLimits.NodesPerDocument && !IsReleased)
        {
            throw TooManyNodes(line, column);
        }

        return parent.Child(name);
    }

    public static void CheckDepth(int depth, int line, int column)
    {
        if (depth > ConfigLimits.NestingDepth)
        {
            throw TooLarge(
                $"The document is nested deeper than {ConfigLimits.NestingDepth} levels.",
                "Make it flatter.",
                line,
                column
            );
        }
    }

    /// <summary>
    /// Refuses a key that is too long. Readers call this for each name before they use it, because a document can
    /// repeat a long name thousands of times.
    /// </summary>
    public static void CheckLength(string? key, int line, int column)
    {
        if (key?.Length > ConfigLimits.KeyCharacters)
        {
            throw TooLarge(
                $"The key '{ConfigNames.Shorten(key)}' has {key.Length} characters; "
                    + $"at most {ConfigLimits.KeyCharacters} are allowed.",
                "Shorten its parts.",
                line,
                column
            );
        }
    }

    /// <summary>Checks what is known only when the whole document was read.</summary>
    public ConfigNode Finish()
    {
        Check(Root, null, 0);
        return Root;
    }

    public static ConfigException Malformed(
        string message,
        string remedy,
        int line,
        int column,
        Exception? inner = null
    ) =>
        new(
            new ConfigError(ConfigErrorCode.MalformedDocument, message, DocumentField, remedy)
            {
                Line = line,
                Column = column,
            },
            inner
        );

    public static ConfigException TooLarge(string message, string remedy, int line = 0, int column = 0) =>
        new(new ConfigError(ConfigErrorCode.TooLarge, message, DocumentField, remedy) { Line = line, Column = column });

    public static ConfigException TooManyNodes(int line, int column) =>
        TooLarge(
            $"The document has more than {ConfigLimits.NodesPerDocument} groups and values.",
            "Divide it into several configurations.",
            line,
            column
        );

    private string Shared(ReadOnlySpan<char> name)
    {
        if (!_names.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var known))
        {
            known = name.ToString();
            _names.Add(known);
        }

        return known;
    }

    private string Escaped(string text)
    {
        if (!_escaped.TryGetValue(text, out var escaped))
        {
            escaped = ReferenceText.Escape(text);
            _escaped.Add(text, escaped);
        }

        return escaped;
    }

    private void Count(int line, int column)
    {
        if (++_keys > ConfigLimits.KeysPerDocument)
        {
            throw TooLarge(
                $"The document has more than {ConfigLimits.KeysPerDocument} keys.",
                "Divide it into several configurations.",
                line,
                column
            );
        }
    }

    private void Check(ConfigNode node, string? key, int depth)
    {
        var (line, column) = Place(node);
        if (node.IsEmpty && node != Root && !IsReleased)
        {
            // An empty object or list is a setting too.
            Count(line, column);
        }

        CheckDepth(depth, line, column);
        CheckLength(key, line, column);
        if (node is { IsList: true, Value: not null })
        {
            throw Malformed($"'{key}' is a list and has a value.", "Give it one or the other.", line, column);
        }

        if (node.IsList)
        {
            CheckList(node, key!);
        }

        foreach (var child in node.Children)
        {
            Check(child, KeyText.Join(key, child.Name), depth + 1);
        }
    }

    /// <summary>The position of the first value at or below a node.</summary>
    private static (int Line, int Column) Place(ConfigNode node)
    {
        while (node.Value is null && node.Children.FirstOrDefault() is { } first)
        {
            node = first;
        }

        return (node.Value?.Line ?? 0, node.Value?.Column ?? 0);
    }

    private static void CheckList(ConfigNode node, string key)
    {
        for (var i = 0; i < node.Children.Count; i++)
        {
            if (!node.TryGet(i.ToString(System.Globalization.CultureInfo.InvariantCulture), out _))
            {
                var (line, column) = Place(node);
                throw Malformed(
                    $"The list '{key}' has no element {i}.",
                    "Write the whole list from element 0 on: a list replaces the list of a lower layer as a whole.",
                    line,
                    column
                );
            }
        }
    }
}
