using System.Globalization;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using ScalarEvent = YamlDotNet.Core.Events.Scalar;

namespace Concord.Documents.Editing;

/// <summary>
/// The positions of the parts of a YAML document. An alias has no members here, because what it refers to is at another
/// place.
/// </summary>
internal sealed class YamlSyntax
{
    private YamlSyntax(ParsingEvent start)
    {
        Scalar = start as ScalarEvent;
        IsBlockMapping = start is MappingStart { Style: MappingStyle.Block };
        IsBlockSequence = start is SequenceStart { Style: SequenceStyle.Block };
        IsFlowSequence = start is SequenceStart { Style: SequenceStyle.Flow };
        IsAlias = start is AnchorAlias;
        Start = start.Start;
        End = (int)start.End.Index;
    }

    public bool IsBlockMapping { get; }

    public bool IsBlockSequence { get; }

    public bool IsFlowSequence { get; }

    public bool IsAlias { get; }

    public ScalarEvent? Scalar { get; }

    /// <summary>True for a key without a value, which can get a value or a mapping.</summary>
    public bool IsEmptyPlace =>
        Scalar is { Value: "", Style: ScalarStyle.Plain, Anchor.IsEmpty: true, Tag.IsEmpty: true };

    public Mark Start { get; }

    /// <summary>After the last character. For a block text it is after its line breaks.</summary>
    public int End { get; private set; }

    /// <summary>In their order. Members of a sequence are named by their numbers.</summary>
    public List<Member> Members { get; } = [];

    /// <param name="Start">The start of its key; in a sequence, of its value.</param>
    public readonly record struct Member(string Name, Mark Start, YamlSyntax Value)
    {
        /// <summary>After the last character of its key. 0 in a sequence.</summary>
        public int KeyEnd { get; init; }

        /// <summary>The parts of its key, if Spring's rules split it.</summary>
        public KeyPart[] Parts { get; init; } = [];
    }

    /// <summary>The top node, or null for a document without one.</summary>
    public static YamlSyntax? Read(string text, string field)
    {
        try
        {
            var parser = new Parser(new Scanner(YamlInput.Of(text), skipComments: true));
            parser.Consume<StreamStart>();
            if (!parser.TryConsume<DocumentStart>(out var start))
            {
                return null;
            }

            // The reader accepts longer prefixes in stored documents. It keeps no tags, but the nodes here do.
            YamlReader.CheckTags(start);
            var items = 0;
            return parser.Accept<ScalarEvent>(out var scalar) && scalar.Value.Length == 0
                ? null
                : ReadNode(parser, 0, field, SpringKeys.IsMarked(text), ref items);
        }
        catch (YamlException e)
        {
            throw YamlFaults.Malformed(text, e);
        }
        catch (InvalidOperationException)
        {
            // The parser throws this for some malformed texts, and a step of an edit can make such a text.
            throw DocumentEditor.CannotEdit("The document could not be read during this edit.", field);
        }
    }

    /// <summary>
    /// The nodes on the way to a key, the top first, and the parts of the key that are not there. Names may contain
    /// ':', and a group may be written several times. So the search follows every member that the key can begin with,
    /// long names first.
    /// </summary>
    public (List<(YamlSyntax Node, Member Member)> Way, YamlSyntax Last, string[] Missing) Find(string key) =>
        Find([], this, key.Split(KeyText.Separator));

    private static (List<(YamlSyntax Node, Member Member)> Way, YamlSyntax Last, string[] Missing) Find(
        List<(YamlSyntax, Member)> way,
        YamlSyntax node,
        string[] rest
    )
    {
        var best = (Way: way, Last: node, Missing: rest);
        if (rest.Length == 0)
        {
            return best;
        }

        var key = string.Join(KeyText.Separator, rest);
        foreach (
            var member in node
                .Members.Where(member => KeyText.IsAtOrBelow(key, member.Name))
                .OrderByDescending(static member => member.Name.Length)
        )
        {
            var found = Find([.. way, (node, member)], member.Value, rest[KeyText.Parts(member.Name)..]);
            if (
                found.Missing.Length < best.Missing.Length
                || (
                    found.Missing.Length == best.Missing.Length
                    && found.Last.Members.Count > 0
                    && best.Last.Members.Count == 0
                )
            )
            {
                best = found;
            }
        }

        return best;
    }

    private static YamlSyntax ReadNode(Parser parser, int depth, string field, bool hasSpringKeys, ref int items)
    {
        var start = parser.Current is NodeEvent or AnchorAlias
            ? parser.Current
            : throw DocumentEditor.CannotEdit("A key of the document has no value.", field);
        DocumentTree.CheckDepth(depth, (int)start.Start.Line, (int)start.Start.Column);
        // The reader has not seen the text between two steps of an edit. A removed line may have opened a quoted text.
        if (++items > ConfigLimits.YamlItems)
        {
            throw DocumentTree.TooManyNodes((int)start.Start.Line, (int)start.Start.Column);
        }

        var node = new YamlSyntax(start);
        parser.MoveNext();
        switch (start)
        {
            case MappingStart:
                while (!parser.Accept<MappingEnd>(out _))
                {
                    var key = parser.Current!;
                    var written = ReadNode(parser, depth + 1, field, hasSpringKeys, ref items);
                    var name = written switch
                    {
                        { Scalar: { } scalar } => scalar.Value,
                        { IsFlowSequence: true, Members: [{ Value.Scalar: { } only }] } when hasSpringKeys =>
                            $"[{only.Value}]",
                        _ => throw DocumentEditor.CannotEdit("A key of the document is not a text.", field),
                    };
                    var value = ReadNode(parser, depth + 1, field, hasSpringKeys, ref items);
                    KeyPart[] parts = [];
                    if (hasSpringKeys)
                    {
                        parts = SpringKeys.WithBrackets(SpringKeys.Split(name), value.Members.Count == 0);
                        name = string.Join(KeyText.Separator, parts.Select(static part => part.Name));
                    }

                    node.Members.Add(new(name, key.Start, value) { KeyEnd = written.End, Parts = parts });
                }

                node.EndAt(parser, node.IsBlockMapping);
                break;
            case SequenceStart:
                while (!parser.Accept<SequenceEnd>(out _))
                {
                    var index = node.Members.Count.ToString(CultureInfo.InvariantCulture);
                    node.Members.Add(
                        new(index, parser.Current!.Start, ReadNode(parser, depth + 1, field, hasSpringKeys, ref items))
                    );
                }

                node.EndAt(parser, node.IsBlockSequence);
                break;
        }

        return node;
    }

    /// <summary>
    /// The parser names the start of the next token as the end of a block. Comments in between are not part of the
    /// block.
    /// </summary>
    private void EndAt(Parser parser, bool isBlock)
    {
        var end = parser.Current!;
        End = isBlock && Members.Count > 0 ? Members[^1].Value.End : (int)end.End.Index;
        if (!isBlock && end.Start.Index == end.End.Index)
        {
            // The event for the end of a flow collection has the position of its bracket, but no length.
            End++;
        }

        parser.MoveNext();
    }
}
