using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Concord.Migration.Input;

/// <summary>
/// Reads YAML as other systems do, and gives it as JSON. Unlike in a Concord document, names keep their case, the last
/// of two equal keys wins, and the top may be a list.
/// </summary>
internal sealed partial class ForeignYaml
{
    private readonly Dictionary<AnchorName, string> _anchors = [];
    private readonly Parser _parser;
    private readonly bool _isJava;
    private long _repeated;

    private ForeignYaml(string text, bool isJava) => (_parser, _isJava) = (new(YamlInput.Of(text)), isJava);

    /// <summary>A line --- always ends a document, also inside a block text (YAML 1.2.2, section 9.1.2).</summary>
    public static IReadOnlyList<string> Split(string text)
    {
        var parts = new List<string>();
        var start = 0;
        foreach (Match mark in DocumentMark().Matches(text))
        {
            if (!IsBlank(text[start..mark.Index]))
            {
                parts.Add(text[start..mark.Index]);
            }
            else if (parts.Count == 0)
            {
                continue;
            }

            start = mark.Index;
        }

        if (parts.Count == 0 || !IsBlank(text[start..]))
        {
            parts.Add(text[start..]);
        }

        return parts;
    }

    /// <param name="isJava">Spring reads YAML 1.1, where <c>off</c> is false and <c>010</c> is 8.</param>
    internal static JsonElement Parse(string origin, string document, bool isJava = false)
    {
        try
        {
            return ForeignJson.Parse(origin, new ForeignYaml(document, isJava).ReadDocument());
        }
        catch (YamlException e)
        {
            throw MigrationException.Malformed(origin, $"line {YamlFaults.PlaceOf(document, e).Line}: {e.Message}", e);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or JsonException)
        {
            throw MigrationException.Malformed(origin, "a bracket is not closed, or a text needs quotes.", e);
        }
    }

    private static bool IsBlank(string text) => text.Split('\n', '\r').All(BlankLine().IsMatch);

    private string ReadDocument()
    {
        _parser.Consume<StreamStart>();
        if (!_parser.TryConsume<DocumentStart>(out _))
        {
            return "null";
        }

        var top = ReadNode(0);
        _parser.Consume<DocumentEnd>();
        _parser.Consume<StreamEnd>();
        return top;
    }

    private string ReadNode(int depth)
    {
        if (depth > ForeignJson.DepthMax || _repeated > ConfigLimits.ExpandedCharacters)
        {
            throw Fault("It is nested too deeply, or its aliases repeat too much.");
        }

        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            var known = _anchors.GetValueOrDefault(alias.Value) ?? throw Fault("An alias has no anchor.");
            _repeated += known.Length;
            return known;
        }

        var start = _parser.Consume<NodeEvent>();
        var json = start switch
        {
            Scalar scalar => ReadScalar(scalar),
            SequenceStart => ReadList(depth),
            _ => ReadMap(depth),
        };
        if (!start.Anchor.IsEmpty)
        {
            _anchors[start.Anchor] = json;
        }

        return json;
    }

    private string ReadList(int depth)
    {
        var items = new List<string>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(ReadNode(depth + 1));
        }

        return $"[{string.Join(',', items)}]";
    }

    private string ReadMap(int depth)
    {
        var entries = new OrderedDictionary<string, string>();
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            // Spring's users often leave out the quotes around a key such as [/**], which makes it a list.
            var name =
                _parser.TryConsume<Scalar>(out var key) ? key.Value
                : JsonElement.Parse(ReadNode(depth + 1)).Items().ToList() is [var only] ? $"[{only}]"
                : throw Fault("A key is not a text.");
            var value = ReadNode(depth + 1);
            var isMerge =
                key is { Value: "<<" }
                && (key.Tag.IsEmpty ? key.Style == ScalarStyle.Plain : key.Tag == "tag:yaml.org,2002:merge");
            if (!isMerge)
            {
                entries[name] = value;
                continue;
            }

            var maps = JsonElement.Parse(value is ['[', ..] ? value : $"[{value}]").Items();
            foreach (var merged in maps.SelectMany(static map => map.Members()))
            {
                entries.TryAdd(merged.Name, merged.Value.GetRawText());
            }
        }

        return $"{{{string.Join(',', entries.Select(static one => $"{YamlText.Quote(one.Key)}:{one.Value}"))}}}";
    }

    private string ReadScalar(Scalar scalar)
    {
        var isTyped = scalar.Tag switch
        {
            { IsEmpty: true } => scalar.Style == ScalarStyle.Plain,
            { IsNonSpecific: false, IsLocal: true } => throw Fault("A value that begins with '!' needs quotes."),
            var tag => tag.Value.Split(':')[^1] is "int" or "float" or "bool" or "null",
        };
        return (isTyped ? Literal(scalar.Value) : null) ?? YamlText.Quote(scalar.Value);
    }

    private string? Literal(string plain) =>
        plain switch
        {
            "" or "~" or "null" or "Null" or "NULL" => "null",
            "true" or "True" or "TRUE" => "true",
            "false" or "False" or "FALSE" => "false",
            _ when JsonNumber.IsMatch(plain) => plain,
            _ => _isJava ? SpringKeys.Literal(plain) : null,
        };

    private YamlException Fault(string message) => new(_parser.Current!.Start, _parser.Current.End, message);

    [GeneratedRegex(@"\A(?:%|(?:---|\.\.\.)?\s*(?:#|\z))")]
    private static partial Regex BlankLine();

    [GeneratedRegex(@"(?<![^\r\n])---(?=\s|\z)")]
    private static partial Regex DocumentMark();
}
