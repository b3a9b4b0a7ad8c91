using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Concord.Cli.AccessFiles;

/// <summary>A line of an access file.</summary>
internal sealed record Place(string File, long Line)
{
    public CommandException Error(string message, string remedy) => new(ExitCode.Usage, $"{this}: {message}", remedy);

    public override string ToString() => $"{File}:{Line}";
}

/// <summary>
/// A text, list or mapping with its place. Unlike in a configuration, names keep their case and may contain colons.
/// </summary>
internal sealed class YamlValue(Place place)
{
    private const int DepthMax = 8;

    private string? _text;
    private List<YamlValue>? _items;
    private List<KeyValuePair<YamlValue, YamlValue>>? _pairs;

    public Place Place => place;

    public string Text =>
        _text ?? throw place.Error("A text is expected here.", "Write one value, in quotes if it has ':' or '*'.");

    public bool IsTrue => Choose(Text.ToLowerInvariant(), "a boolean", ["true", "false"]) == "true";

    public IReadOnlyList<YamlValue> Items =>
        _items ?? (IsEmpty ? [] : throw place.Error("A list is expected here.", "Write [a, b], or a '- ' per line."));

    public IReadOnlyList<KeyValuePair<YamlValue, YamlValue>> Pairs =>
        _pairs ?? (IsEmpty ? [] : throw place.Error("A mapping is expected here.", "Write 'name: value' per line."));

    private bool IsEmpty => _text is null && _items is null && _pairs is null;

    public static YamlValue Parse(string file, string text)
    {
        var scanner = OwnYaml.ScannerOf(text);
        var parser = new Parser(scanner);
        try
        {
            parser.Consume<StreamStart>();
            if (!parser.TryConsume<DocumentStart>(out _))
            {
                return new(new(file, 1));
            }

            var top = Read(parser, file, 0);
            parser.Consume<DocumentEnd>();
            return parser.TryConsume<DocumentStart>(out var second)
                ? throw new Place(file, second.Start.Line).Error("There is a second document.", "Remove the '---'.")
                : top;
        }
        catch (YamlException e)
        {
            // An unquoted */prod is an alias, and the parser stumbles only over the line after it.
            var line = YamlFaults.PlaceOf(text, e).Line;
            var alias = text.Split('\n').Take(line).ToList().FindIndex(static one => one.TrimStart().StartsWith('*'));
            throw alias >= 0 ? Malformed(alias + 1, "A name begins with '*'.") : Malformed(line, e.Message);
        }
        catch (InvalidOperationException)
        {
            throw Malformed(scanner.CurrentPosition.Line, "A bracket or brace is not closed.");
        }

        CommandException Malformed(long line, string reason) =>
            new Place(file, line).Error(
                $"The YAML is malformed. {reason}",
                "Indent with spaces, and put quotes around a text that begins with '*'."
            );
    }

    /// <summary>The one of <paramref name="known"/> that this text is.</summary>
    public string OneOf(string what, params IEnumerable<string> known) => Choose(Text, what, [.. known]);

    public string Choose(string word, string what, IReadOnlyList<string> known)
    {
        if (known.Contains(word))
        {
            return word;
        }

        var shown = ConfigNames.Shorten(word);
        var guess = NearestName.Of(word, known) is { } nearest ? $"Did you mean '{nearest}'? " : "";
        throw place.Error($"'{shown}' is not {what}.", $"{guess}Use one of {string.Join(", ", known)}.");
    }

    public Dictionary<string, YamlValue> Fields(string of, params string[] known) =>
        Pairs.ToDictionary(one => one.Key.OneOf($"a field of {of}", known), static one => one.Value);

    private static YamlValue Read(Parser parser, string file, int depth)
    {
        var next = parser.Consume<ParsingEvent>();
        var value = new YamlValue(new(file, next.Start.Line));
        if (depth > DepthMax)
        {
            throw value.Place.Error("This is nested too deeply.", "Check the indentation and the brackets.");
        }

        switch (next)
        {
            case NodeEvent { Tag.IsEmpty: false } or AnchorAlias:
                throw value.Place.Error(
                    "Access files have no aliases and no tags.",
                    "Put quotes around a text that begins with '*' or '!', as in '*/prod'."
                );
            case Scalar scalar:
                value._text = scalar is { Style: ScalarStyle.Plain, Value: "" or "~" or "null" } ? null : scalar.Value;
                break;
            case SequenceStart:
                value._items = [];
                while (!parser.TryConsume<SequenceEnd>(out _))
                {
                    value._items.Add(Read(parser, file, depth + 1));
                }

                break;
            default:
                value._pairs = ReadPairs(parser, file, depth + 1);
                break;
        }

        return value;
    }

    private static List<KeyValuePair<YamlValue, YamlValue>> ReadPairs(Parser parser, string file, int depth)
    {
        List<KeyValuePair<YamlValue, YamlValue>> pairs = [];
        HashSet<string> names = [];
        while (!parser.TryConsume<MappingEnd>(out _))
        {
            var name = Read(parser, file, depth);
            if (!names.Add(name.Text))
            {
                throw name.Place.Error($"'{name.Text}' is written twice.", "Merge the two entries.");
            }

            pairs.Add(new(name, Read(parser, file, depth)));
        }

        return pairs;
    }
}
