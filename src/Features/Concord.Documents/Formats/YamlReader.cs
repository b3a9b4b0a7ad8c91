using System.Globalization;
using Concord.Documents.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using ScalarEvent = YamlDotNet.Core.Events.Scalar;

namespace Concord.Documents.Formats;

/// <summary>
/// One YAML 1.2 document (core schema) with anchors, aliases and merge keys. It is read from the events of the parser,
/// not from its object model. So the depth can be checked before each level, and nodes can be counted while aliases
/// expand. Neither deep nesting nor aliases of aliases can exhaust the server.
/// </summary>
internal sealed class YamlReader
{
    private readonly string _text;
    private readonly Scanner _scanner;
    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, YamlItem> _anchors = [];
    private readonly DocumentTree _tree;
    private readonly bool _hasSpringKeys;
    private int _composed;
    private int _expanded;

    private YamlReader(string text, DocumentTree tree)
    {
        _text = text;
        _tree = tree;
        _hasSpringKeys = SpringKeys.IsMarked(text);
        _scanner = new Scanner(YamlInput.Of(text), skipComments: true);
        _parser = new Parser(_scanner);
    }

    public static ConfigNode Read(string text, DocumentTree tree)
    {
        var reader = new YamlReader(text, tree);
        try
        {
            return reader.ReadDocument();
        }
        catch (YamlException e)
        {
            throw YamlFaults.Malformed(text, e);
        }
        catch (InvalidOperationException e)
        {
            // The parser throws this if a bracket is not closed before the next key.
            throw Malformed(
                "The YAML is malformed: a bracket or brace is not closed, or a text needs quotes.",
                "Correct the document at this place.",
                reader._scanner.CurrentPosition,
                e
            );
        }
    }

    public static void CheckTags(DocumentStart start)
    {
        if (start.Tags?.Any(tag => tag.Prefix.Length > ConfigLimits.TagPrefixCharacters) is true)
        {
            throw DocumentTree.TooLarge(
                $"The prefix in a %TAG line has more than {ConfigLimits.TagPrefixCharacters} characters.",
                "Remove the line, or shorten it."
            );
        }
    }

    private ConfigNode ReadDocument()
    {
        _parser.Consume<StreamStart>();
        if (_parser.TryConsume<DocumentStart>(out var first))
        {
            if (_tree.IsNew)
            {
                CheckTags(first);
            }

            var top = Compose(0);
            _parser.Consume<DocumentEnd>();
            if (_parser.TryConsume<DocumentStart>(out var second))
            {
                throw Malformed(
                    "There is a second document.",
                    _parser.Accept<ScalarEvent>(out var only) && only is { Style: ScalarStyle.Plain, Value: "" }
                        ? "Remove this line '---': it begins a document without settings."
                        : "Keep one document; put the other in a separate configuration. "
                            + "'concord config import FILE APP/default' splits Spring files.",
                    second.Start
                );
            }

            ReadTop(top);
        }

        return _hasSpringKeys ? SpringKeys.Finish(_tree) : _tree.Finish();
    }

    private void ReadTop(YamlItem top)
    {
        switch (top)
        {
            case YamlItem.Map map:
                ReadMap(map, _tree.Root, 0);
                break;
            case YamlItem.Scalar { Kind: ScalarKind.Null }:
                break;
            default:
                throw Malformed(
                    "The top of the document must be a mapping.",
                    "Write settings as 'key: value'.",
                    top.Mark
                );
        }
    }

    /// <summary>
    /// Makes items from events. An alias gives the item of its anchor, which is complete at that point.
    /// </summary>
    private YamlItem Compose(int depth)
    {
        var next = _parser.Current!;
        DocumentTree.CheckDepth(depth, (int)next.Start.Line, (int)next.Start.Column);
        if (++_composed > ConfigLimits.YamlItems && !_tree.IsReleased)
        {
            throw DocumentTree.TooManyNodes((int)next.Start.Line, (int)next.Start.Column);
        }

        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors.TryGetValue(alias.Value, out var known)
                ? known
                : throw Malformed(
                    $"There is no anchor '{alias.Value}' before this alias.",
                    "Define the anchor with & before it is used, and do not use it inside itself.",
                    alias.Start
                );
        }

        var anchor = next is NodeEvent node
            ? node.Anchor
            : throw Malformed(
                "A value is missing.",
                "Write the value. A text that begins with a special character of YAML needs quotes.",
                next.Start
            );
        YamlItem item = next switch
        {
            ScalarEvent => ComposeScalar(),
            SequenceStart => ComposeList(depth),
            _ => ComposeMap(depth),
        };
        if (!anchor.IsEmpty)
        {
            _anchors[anchor] = item;
        }

        return item;
    }

    private YamlItem.Scalar ComposeScalar()
    {
        var scalar = _parser.Consume<ScalarEvent>();
        var plain = scalar is { Style: ScalarStyle.Plain, Tag.IsEmpty: true };
        return new(scalar.Value, plain ? Kind(scalar.Value) : TaggedKind(scalar), scalar.Start)
        {
            // Tools such as yq write the tag that a plain << has implicitly.
            IsMerge = scalar.Value == "<<" && (plain || scalar.Tag == "tag:yaml.org,2002:merge"),
            Marked = Marked(scalar),
            SpringLiteral = plain && _hasSpringKeys ? SpringKeys.Literal(scalar.Value) : null,
        };
    }

    /// <summary>The text with <c>$${</c> for an escaped <c>${</c>; null if it has none.</summary>
    private string? Marked(ScalarEvent scalar)
    {
        if (
            _tree.KeepsReferences
            || scalar.Style != ScalarStyle.DoubleQuoted
            || !scalar.Value.Contains("${", StringComparison.Ordinal)
            || ReferenceText.MarkEscaped(_text[(int)scalar.Start.Index..(int)scalar.End.Index]) is not { } marked
        )
        {
            return null;
        }

        var again = new Parser(new StringReader(marked));
        again.Consume<StreamStart>();
        again.Consume<DocumentStart>();
        return again.Consume<ScalarEvent>().Value;
    }

    private YamlItem.List ComposeList(int depth)
    {
        var start = _parser.Consume<SequenceStart>();
        var items = new List<YamlItem>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(Compose(depth + 1));
        }

        return new(items, start.Start);
    }

    private YamlItem.Map ComposeMap(int depth)
    {
        var start = _parser.Consume<MappingStart>();
        var entries = new List<(YamlItem.Scalar, YamlItem)>();
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var key = Compose(depth + 1) switch
            {
                YamlItem.Scalar scalar => scalar,
                // Spring's users often leave out the quotes around a key such as [/**], which makes it a list.
                YamlItem.List { Items: [YamlItem.Scalar only] } when _hasSpringKeys => only with
                {
                    Text = $"[{only.Text}]",
                },
                _ => throw Malformed("A key is not a plain value.", "Use texts as keys.", _parser.Current!.Start),
            };
            DocumentTree.CheckLength(key.Text, (int)key.Mark.Line, (int)key.Mark.Column);
            entries.Add((key, Compose(depth + 1)));
        }

        return new(entries, start.Start);
    }

    private void ReadItem(YamlItem item, ConfigNode node, int depth)
    {
        DocumentTree.CheckDepth(depth, (int)item.Mark.Line, (int)item.Mark.Column);
        CountExpanded(item.Mark);
        switch (item)
        {
            case YamlItem.Scalar { SpringLiteral: { } literal }:
                _tree.SetValue(node, literal, Kind(literal), (int)item.Mark.Line, (int)item.Mark.Column);
                break;
            case YamlItem.Scalar scalar:
                _tree.SetValue(
                    node,
                    scalar.Kind == ScalarKind.Null ? "" : ValueOf(scalar),
                    scalar.Kind,
                    (int)scalar.Mark.Line,
                    (int)scalar.Mark.Column,
                    isBlank: scalar is { Kind: ScalarKind.Null, Text: "" }
                );
                break;
            case YamlItem.List list:
                DocumentTree.BeginList(node, (int)list.Mark.Line, (int)list.Mark.Column);
                for (var i = 0; i < list.Items.Count; i++)
                {
                    ReadItem(list.Items[i], node.Child(i.ToString(CultureInfo.InvariantCulture)), depth + 1);
                }

                break;
            case YamlItem.Map map:
                ReadMap(map, node, depth);
                break;
        }
    }

    private void ReadMap(YamlItem.Map map, ConfigNode node, int depth)
    {
        RefuseTwice(map);
        foreach (var (key, value) in Merged(map, depth))
        {
            var (line, column) = ((int)key.Mark.Line, (int)key.Mark.Column);
            var isGroup = value is YamlItem.Map { Entries.Count: > 0 } or YamlItem.List { Items.Count: > 0 };
            var child = _hasSpringKeys
                ? SpringKeys.Descend(
                    _tree,
                    node,
                    SpringKeys.WithBrackets(SpringKeys.Split(key.Text), !isGroup),
                    line,
                    column
                )
                : _tree.Descend(node, key.Text, line, column);
            ReadItem(value, child, depth + 1);
        }
    }

    /// <summary>
    /// Refuses a key that is written twice. YAML forbids it (1.2.2, section 3.2.1.3), and programs differ in which of
    /// the two they use.
    /// </summary>
    private void RefuseTwice(YamlItem.Map map)
    {
        if (!_tree.IsNew)
        {
            return;
        }

        var first = new Dictionary<string, long>(map.Entries.Count, StringComparer.Ordinal);
        foreach (var (key, _) in map.Entries)
        {
            if (!key.IsMerge && !first.TryAdd(key.Text, key.Mark.Line))
            {
                throw Malformed(
                    $"The key '{ConfigNames.Shorten(key.Text)}' is written twice (first in line {first[key.Text]}).",
                    "Remove one of the two, or merge their contents.",
                    key.Mark
                );
            }
        }
    }

    /// <summary>
    /// The entries together with those that <c>&lt;&lt;</c> brings in. A key of the mapping itself wins over merged
    /// ones. If several merged mappings have a key, the first one wins.
    /// </summary>
    private List<(YamlItem.Scalar Key, YamlItem Value)> Merged(YamlItem.Map map, int depth)
    {
        if (!map.Entries.Exists(static entry => entry.Key.IsMerge))
        {
            return map.Entries;
        }

        DocumentTree.CheckDepth(depth, (int)map.Mark.Line, (int)map.Mark.Column);
        var entries = map.Entries.FindAll(static entry => !entry.Key.IsMerge);
        var present = entries.Select(static entry => entry.Key.Text).ToHashSet(KeyText.Identity);
        foreach (var (key, value) in map.Entries)
        {
            if (!key.IsMerge)
            {
                continue;
            }

            if (!_tree.IsReleased)
            {
                CountExpanded(key.Mark);
            }

            foreach (var source in value is YamlItem.List list ? list.Items : [value])
            {
                CountExpanded(key.Mark);
                var mapping =
                    source as YamlItem.Map
                    ?? throw Malformed(
                        "'<<' merges something that is not a mapping.",
                        "Refer to the anchor of a mapping.",
                        key.Mark
                    );
                foreach (var merged in Merged(mapping, depth + 1))
                {
                    CountExpanded(key.Mark);
                    if (present.Add(merged.Key.Text))
                    {
                        entries.Add(merged);
                    }
                }
            }
        }

        return entries;
    }

    private void CountExpanded(Mark mark)
    {
        if (++_expanded > ConfigLimits.ExpandedNodes)
        {
            throw DocumentTree.TooLarge(
                $"The document has more than {ConfigLimits.ExpandedNodes} nodes after its aliases are expanded.",
                "Use fewer aliases of aliases.",
                (int)mark.Line,
                (int)mark.Column
            );
        }
    }

    /// <summary>The core schema of YAML 1.2.2, section 10.3.2: <c>yes</c>, <c>on</c> and the like are texts.</summary>
    private static ScalarKind Kind(string plain) =>
        plain switch
        {
            "" or "~" or "null" or "Null" or "NULL" => ScalarKind.Null,
            "true" or "True" or "TRUE" or "false" or "False" or "FALSE" => ScalarKind.Boolean,
            _ => JsonNumber.From(plain) is null ? ScalarKind.Text : ScalarKind.Number,
        };

    /// <summary>
    /// Reads the kinds that YAML itself defines (<c>!!int "3"</c>). Other types of YAML, such as <c>!!timestamp</c>,
    /// become texts as written: .NET's configuration has only texts.
    /// </summary>
    private static ScalarKind TaggedKind(ScalarEvent scalar)
    {
        if (scalar.Tag.IsEmpty || scalar.Tag.IsNonSpecific)
        {
            return ScalarKind.Text;
        }

        const string Yaml = "tag:yaml.org,2002:";
        return scalar.Tag.Value.StartsWith(Yaml, StringComparison.Ordinal)
            ? scalar.Tag.Value[Yaml.Length..] switch
            {
                "null" => ScalarKind.Null,
                "bool" when Kind(scalar.Value) == ScalarKind.Boolean => ScalarKind.Boolean,
                "int" or "float" when Kind(scalar.Value) == ScalarKind.Number => ScalarKind.Number,
                _ => ScalarKind.Text,
            }
            : throw Malformed(
                $"The tag '{scalar.Tag}' is not supported.",
                "Remove the tag: Concord does not know what it means.",
                scalar.Start
            );
    }

    private static string ValueOf(YamlItem.Scalar scalar) =>
        scalar.Kind == ScalarKind.Boolean ? scalar.Text.ToLowerInvariant() : scalar.Marked ?? scalar.Text;

    private static ConfigException Malformed(string message, string remedy, Mark mark, Exception? inner = null) =>
        DocumentTree.Malformed(message, remedy, (int)mark.Line, (int)mark.Column, inner);

    private abstract record YamlItem(Mark Mark)
    {
        public sealed record Scalar(string Text, ScalarKind Kind, Mark Mark) : YamlItem(Mark)
        {
            public bool IsMerge { get; init; }

            public string? Marked { get; init; }

            public string? SpringLiteral { get; init; }
        }

        public sealed record List(List<YamlItem> Items, Mark Mark) : YamlItem(Mark);

        public sealed record Map(List<(Scalar Key, YamlItem Value)> Entries, Mark Mark) : YamlItem(Mark);
    }
}
