using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Client.Configs;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Concord.Cli.Config;

/// <param name="Key">The key with ':' between its names and <c>[0]</c> for an index. An empty list ends with
/// <c>[]</c>.</param>
internal readonly partial record struct FileSetting(string Key, string Value)
{
    /// <summary>The same text for all spellings that Spring binds to one property.</summary>
    public string SpringKey =>
        string.Concat(Key.Where(static c => c is not ('-' or '_')))
            .Replace(':', '.')
            .Replace(".[", "[", StringComparison.Ordinal)
            .ToLowerInvariant();

    /// <summary>The key of the outermost list that holds the setting, or else its own key.</summary>
    public string ListOrKey => Index().Match(Key) is { Success: true } index ? Key[..index.Index] : Key;

    /// <summary>Other text in brackets is a key of a map, which Spring merges key by key.</summary>
    [GeneratedRegex(@"\[[0-9]*\]", RegexOptions.CultureInvariant)]
    private static partial Regex Index();
}

/// <summary>
/// Reads the settings of a file. An import needs them before it sends anything, to decide where the file belongs. The
/// server's reader alone decides what services get.
/// </summary>
internal sealed partial class FileSettings
{
    /// <summary>The server refuses deeper documents. The limit protects the stack.</summary>
    private const int DepthMax = 64;

    /// <summary>More than the server's 10,000 keys at each level. The limit stops aliases of aliases.</summary>
    private const int CopiesMax = 10_000 * DepthMax;

    private readonly Dictionary<AnchorName, List<FileSetting>> _anchors = [];
    private readonly Parser _parser;
    private int _copies;

    private FileSettings(string yaml) => _parser = new(new StringReader(yaml));

    /// <summary>The settings of JSON, YAML or .properties. Other formats and malformed documents have none.</summary>
    public static IReadOnlyList<FileSetting> Of(ConfigurationDocument document)
    {
        try
        {
            return document.Format switch
            {
                DocumentFormat.Json => OfJson(document.Content),
                DocumentFormat.Yaml => new FileSettings(document.Content).OfYaml(),
                DocumentFormat.Properties => OfProperties(document.Content),
                _ => [],
            };
        }
        catch (Exception e) when (e is JsonException or YamlException or InvalidOperationException or ArgumentException)
        {
            // The server parses it too, and names the error with its place.
            return [];
        }
    }

    private static List<FileSetting> OfJson(string text)
    {
        using var json = JsonDocument.Parse(
            text,
            new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip }
        );
        return AtTop(Below("", json.RootElement));

        static IEnumerable<FileSetting> Below(string key, JsonElement node) =>
            node.ValueKind switch
            {
                JsonValueKind.Object => node.EnumerateObject().SelectMany(one => Below($"{key}:{one.Name}", one.Value)),
                JsonValueKind.Array when node.GetArrayLength() == 0 => [new($"{key}[]", "")],
                JsonValueKind.Array => node.EnumerateArray().SelectMany((one, i) => Below($"{key}[{i}]", one)),
                _ => [new(key, node.ToString())],
            };
    }

    private List<FileSetting> OfYaml()
    {
        _parser.Consume<StreamStart>();
        return _parser.TryConsume<DocumentStart>(out _) ? AtTop(ReadNode(0)) : [];
    }

    private static List<FileSetting> AtTop(IEnumerable<FileSetting> settings) =>
        [.. settings.Where(one => one.Key.StartsWith(':')).Select(one => one with { Key = one.Key[1..] })];

    /// <summary>The keys are relative to the node: empty for a scalar, <c>:name…</c> or <c>[0]…</c>.</summary>
    private List<FileSetting> ReadNode(int depth)
    {
        if (depth > DepthMax || _copies > CopiesMax)
        {
            throw new YamlException("The document is too large.");
        }

        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors.GetValueOrDefault(alias.Value, []);
        }

        var start = _parser.Consume<NodeEvent>();
        List<FileSetting> settings = start switch
        {
            Scalar { Style: ScalarStyle.Plain, Value: "~" or "null" or "Null" or "NULL" } => [new("", "")],
            Scalar scalar => [new("", scalar.Value)],
            SequenceStart => ReadList(depth),
            _ => ReadMap(depth),
        };
        if (!start.Anchor.IsEmpty)
        {
            _anchors[start.Anchor] = settings;
        }

        return settings;
    }

    private List<FileSetting> ReadList(int depth)
    {
        var settings = new List<FileSetting>();
        for (var i = 0; !_parser.TryConsume<SequenceEnd>(out _); i++)
        {
            settings.AddRange(Under($"[{i}]", ReadNode(depth + 1)));
        }

        return settings.Count > 0 ? settings : [new("[]", "")];
    }

    private List<FileSetting> ReadMap(int depth)
    {
        var (own, merged) = (new List<FileSetting>(), new List<FileSetting>());
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var name = ReadNode(depth + 1).FirstOrDefault().Value;
            if (name != "<<")
            {
                own.AddRange(Under($":{name}", ReadNode(depth + 1)));
                continue;
            }

            // The value is one mapping or a list of them.
            merged.AddRange(
                Under("", ReadNode(depth + 1)).Select(one => one with { Key = FirstIndex().Replace(one.Key, "") })
            );
        }

        var names = own.Select(NameOf).ToHashSet(StringComparer.Ordinal);
        return [.. own, .. merged.Where(one => !names.Contains(NameOf(one))).DistinctBy(static one => one.Key)];

        static string NameOf(FileSetting setting) => setting.ListOrKey.Split(':').ElementAtOrDefault(1) ?? "";
    }

    private IEnumerable<FileSetting> Under(string key, List<FileSetting> settings)
    {
        _copies += settings.Count;
        return settings.Select(one => one with { Key = key + one.Key });
    }

    private static List<FileSetting> OfProperties(string text) =>
        [
            .. PropertiesLine()
                .Matches(text)
                .Where(static line => line.Groups["key"].Length > 0)
                .Select(static line => new FileSetting(
                    Unescape(line.Groups["key"].Value, dot: ":"),
                    Unescape(line.Groups["value"].Value, dot: ".")
                )),
        ];

    private static string Unescape(string text, string dot) =>
        DotOrEscape()
            .Replace(text, match => match.Value switch
                {
                    "." => dot,
                    [_, '\r' or '\n', ..] => "",
                    [_, 'u', _, ..] => $"{(char)int.Parse(match.Value[2..], NumberStyles.HexNumber, Invariant)}",
                    var escape => escape[1..],
                });

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    [GeneratedRegex(@"\A\[\d*\]", RegexOptions.CultureInvariant)]
    private static partial Regex FirstIndex();

    /// <summary>A comment or a setting. A backslash at the end of a line continues a setting, but no comment.</summary>
    [GeneratedRegex(
        @"[#!][^\r\n]*|(?=\S)(?<key>(?>\\(?:\r\n?|\n)[ \t\f]*|\\.|[^\s=:\\])*)[ \t\f]*[=:]?[ \t\f]*"
            + @"(?<value>(?>\\\r\n|\\[\s\S]|[^\r\n\\])*)",
        RegexOptions.CultureInvariant
    )]
    private static partial Regex PropertiesLine();

    [GeneratedRegex(@"\.|\\(?:(?:\r\n?|\n)[ \t\f]*|u[0-9A-Fa-f]{4}|.)", RegexOptions.CultureInvariant)]
    private static partial Regex DotOrEscape();
}
