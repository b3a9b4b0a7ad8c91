using System.Globalization;
using Concord.Documents.Model;
using Tomlyn;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace Concord.Documents.Formats;

/// <summary>
/// TOML 1.1. It is read from the syntax tree of the library, because that has the spelling of every number. Spellings
/// that only TOML has are changed to common ones: 1_000 is 1000, 0x1F is 31, a date has a <c>T</c> before its time.
/// </summary>
internal sealed class TomlReader
{
    private readonly DocumentTree _tree;

    private TomlReader(DocumentTree tree) => _tree = tree;

    public static ConfigNode Read(string text, DocumentTree tree)
    {
        if (tree.IsNew)
        {
            TomlSize.Check(text);
        }

        var document = Parse(text);
        if (document.Diagnostics.FirstOrDefault(static one => one.Kind == DiagnosticMessageKind.Error) is { } fault)
        {
            throw Malformed(fault);
        }

        if (tree.IsNew && TomlConflicts.First(document) is { } conflict)
        {
            var (line, column) = Position(conflict.Key);
            throw Malformed(
                $"The key '{ConfigNames.Shorten(conflict.Name)}' is already defined in line "
                    + $"{Position(conflict.Earlier).Line} and cannot be redefined.",
                line,
                column
            );
        }

        new TomlReader(tree).ReadDocument(document);
        return tree.Finish();
    }

    /// <summary>Errors are in the result. The strict parser would put all of them into one message.</summary>
    public static DocumentSyntax Parse(string text)
    {
        try
        {
            return SyntaxParser.Parse(text, sourceName: null, validate: false);
        }
        catch (TomlException e) when (e.Message.Contains("maximum depth", StringComparison.Ordinal))
        {
            throw DocumentTree.TooLarge(
                $"The document is nested deeper than {ConfigLimits.NestingDepth} levels.",
                "Make it flatter.",
                e.Line ?? 0,
                e.Column ?? 0
            );
        }
        catch (TomlException e)
        {
            throw Malformed(e.Diagnostics.FirstOrDefault()?.Message ?? e.Message, e.Line ?? 0, e.Column ?? 0);
        }
    }

    public static ConfigException Malformed(DiagnosticMessage fault) =>
        Malformed(fault.Message, fault.Span.Start.Line + 1, fault.Span.Start.Column + 1);

    private void ReadDocument(DocumentSyntax document)
    {
        ReadMembers(document.KeyValues, _tree.Root, 0);
        foreach (var table in document.Tables)
        {
            var (line, column) = Position(table);
            var node = Descend(_tree.Root, table.Name!);
            ReadMembers(table.Items, table is TableArraySyntax ? NextElement(node, line, column) : Newest(node), 1);
        }
    }

    private void ReadMembers(IEnumerable<KeyValueSyntax> members, ConfigNode node, int depth)
    {
        foreach (var member in members)
        {
            ReadValue(member.Value!, Descend(node, member.Key!), depth);
        }
    }

    private void ReadValue(ValueSyntax value, ConfigNode node, int depth)
    {
        var (line, column) = Position(value);
        DocumentTree.CheckDepth(depth, line, column);
        switch (value)
        {
            case InlineTableSyntax table:
                ReadMembers(table.Items.Select(static item => item.KeyValue!), node, depth + 1);
                break;
            case ArraySyntax array:
                DocumentTree.BeginList(node, line, column);
                foreach (var item in array.Items)
                {
                    ReadValue(item.Value!, _tree.Child(node, Index(node.Children.Count), line, column), depth + 1);
                }

                break;
            case IntegerValueSyntax { Value: < 0, Token.Text: ['0', ..] } when _tree.IsNew:
                // The parser takes the highest bit of 0x…, 0o… and 0b… as a sign, but these numbers have none.
                throw DocumentTree.Malformed(
                    $"The number of '{node.Name}' is larger than {long.MaxValue}, the largest integer of TOML.",
                    "Put it in quotes to keep it as a text.",
                    line,
                    column
                );
            case IntegerValueSyntax integer:
                var whole = Spelling(integer.Token!);
                _tree.SetValue(
                    node,
                    JsonNumber.IsMatch(whole) ? whole : integer.Value.ToString(CultureInfo.InvariantCulture),
                    ScalarKind.Number,
                    line,
                    column
                );
                break;
            case FloatValueSyntax { Value: var number } real when double.IsFinite(number):
                _tree.SetValue(node, Spelling(real.Token!), ScalarKind.Number, line, column);
                break;
            case FloatValueSyntax { Value: var number }:
                _tree.SetValue(node, number.ToString(CultureInfo.InvariantCulture), ScalarKind.Text, line, column);
                break;
            case BooleanValueSyntax boolean:
                _tree.SetValue(node, boolean.Value ? "true" : "false", ScalarKind.Boolean, line, column);
                break;
            case DateTimeValueSyntax time:
                _tree.SetValue(node, Date(time.Token!.Text!), ScalarKind.Text, line, column);
                break;
            case StringValueSyntax text:
                _tree.SetValue(node, Text(text), ScalarKind.Text, line, column);
                break;
            default:
                throw new System.Diagnostics.UnreachableException();
        }
    }

    /// <summary>The node for a dotted key. The name of an array of tables means its newest element.</summary>
    private ConfigNode Descend(ConfigNode node, KeySyntax key)
    {
        var (line, column) = Position(key);
        DocumentTree.CheckDepth(key.DotKeys.ChildrenCount, line, column);
        node = _tree.Descend(node, Name(key.Key!), line, column);
        foreach (var item in key.DotKeys)
        {
            node = _tree.Descend(Newest(node), Name(item.Key!), line, column);
        }

        return node;
    }

    private static ConfigNode Newest(ConfigNode node) =>
        node.IsList && node.Children.Count > 0 ? node.Child(Index(node.Children.Count - 1)) : node;

    private ConfigNode NextElement(ConfigNode node, int line, int column)
    {
        if (!node.IsList)
        {
            DocumentTree.BeginList(node, line, column);
        }

        return _tree.Child(node, Index(node.Children.Count), line, column);
    }

    private string Text(StringValueSyntax text) =>
        !_tree.KeepsReferences
        && text.Token?.Text is ['"', ..] quoted
        && ReferenceText.MarkEscaped(quoted) is { } marked
            ? (
                (StringValueSyntax)
                    SyntaxParser
                        .ParseStrict($"a = {marked}", sourceName: null, validate: false)
                        .KeyValues.First()
                        .Value!
            ).Value!
            : text.Value!;

    public static string Name(BareKeyOrStringValueSyntax name) =>
        name is BareKeySyntax bare ? bare.Key!.Text! : ((StringValueSyntax)name).Value!;

    private static string Spelling(SyntaxToken number) =>
        number.Text!.Replace("_", "", StringComparison.Ordinal).TrimStart('+');

    private static string Date(string written)
    {
        // "1979-05-27 07:32:00z" is valid in RFC 3339, but few programs read it.
        var text = written.ToUpperInvariant();
        return text.Length > 10 && text[10] == ' ' ? $"{text[..10]}T{text[11..]}" : text;
    }

    private static string Index(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static ConfigException Malformed(string message, int line, int column) =>
        DocumentTree.Malformed(
            $"The TOML is malformed: {message}",
            "Correct the document at this place.",
            line,
            column
        );

    private static (int Line, int Column) Position(SyntaxNodeBase node) =>
        (node.Span.Start.Line + 1, node.Span.Start.Column + 1);
}
