using System.Text.Json;
using System.Text.RegularExpressions;
using YamlDotNet.RepresentationModel;

namespace Concord.Tests.Compatible;

/// <summary>How Spring's clients read texts and stack sources. It shares no code with the product.</summary>
internal static partial class ClientModels
{
    public const string OnProfile = "spring.config.activate.on-profile";

    public static IReadOnlyDictionary<string, Func<string[], bool>> Conditions { get; } =
        new Dictionary<string, Func<string[], bool>>
        {
            ["prod"] = static active => active.Contains("prod"),
            ["dev"] = static active => active.Contains("dev"),
            ["default"] = static active => active.Contains("default"),
            ["!prod"] = static active => !active.Contains("prod"),
            ["dev | test"] = static active => active.Contains("dev") || active.Contains("test"),
            ["prod & mysql"] = static active => active.Contains("prod") && active.Contains("mysql"),
        };

    /// <summary>The flat keys of each section of a text.</summary>
    public static List<List<(string Key, string Value)>> Parse(string? text, string name)
    {
        if (name.EndsWith("properties", StringComparison.Ordinal))
        {
            return
            [
                .. (text ?? "")
                    .Split("#---")
                    .Select(static section =>
                        Property()
                            .Matches(section)
                            .Select(static one =>
                                (Regex.Unescape(one.Groups[1].Value), Regex.Unescape(one.Groups[2].Value))
                            )
                            .ToList()
                    ),
            ];
        }

        var stream = new YamlStream();
        stream.Load(new StringReader(text ?? ""));
        return [.. stream.Documents.Select(static one => Flatten(one.RootNode, "").ToList())];
    }

    public static List<(string Key, string Value)> KeysOf(JsonElement? json) =>
        [
            .. json?.EnumerateObject()
                .Select(static one =>
                    (
                        one.Name,
                        one.Value.ValueKind == JsonValueKind.String ? one.Value.GetString()! : one.Value.GetRawText()
                    )
                )
                ?? [],
        ];

    public static bool Applies(List<(string Key, string Value)> source, string[] active) =>
        source.Where(static one => one.Key == OnProfile).All(one => Conditions[one.Value](active));

    /// <summary>What a service binds, in order. Later sources win, and a list comes from one source.</summary>
    public static string Bind(IEnumerable<List<(string Key, string Value)>> sources, params string[] active)
    {
        var bound = new OrderedDictionary<string, string>();
        foreach (var source in sources.Where(one => Applies(one, active)))
        {
            var lists = source.Select(static one => Index().Split(one.Key)[0]).ToHashSet();
            bound
                .Keys.Where(key => Index().IsMatch(key) && lists.Contains(Index().Split(key)[0]))
                .ToList()
                .ForEach(key => bound.Remove(key));
            source.ForEach(one => bound[one.Key] = one.Value);
        }

        return string.Join('\n', bound.Select(static one => $"{one.Key}={one.Value}"));
    }

    private static IEnumerable<(string, string)> Flatten(YamlNode node, string key) =>
        node switch
        {
            YamlMappingNode map => map.Children.SelectMany(one =>
                Flatten(
                    one.Value,
                    key.Length == 0 || $"{one.Key}".StartsWith('[') ? $"{key}{one.Key}" : $"{key}.{one.Key}"
                )
            ),
            YamlSequenceNode list => list.Children.SelectMany((one, i) => Flatten(one, $"{key}[{i}]")),
            _ when key.Length == 0 => [],
            YamlScalarNode { Value: "off", Style: YamlDotNet.Core.ScalarStyle.Plain } => [(key, "false")],
            _ => [(key, $"{node}")],
        };

    [GeneratedRegex(@"^(?!#)((?:\\.|[^=\n])+)=(.*)$", RegexOptions.Multiline)]
    private static partial Regex Property();

    [GeneratedRegex(@"\[\d+\]")]
    private static partial Regex Index();
}
