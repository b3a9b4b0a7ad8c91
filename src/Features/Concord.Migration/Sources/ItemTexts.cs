using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Migration.Sources;

/// <summary>Writes documents for what the old system kept as single keys. Each key keeps its spelling.</summary>
internal static class ItemTexts
{
    /// <summary>A folder of Consul, with a group for each subfolder.</summary>
    public static ConfigDocument Folder(IEnumerable<KeyValuePair<string, string>> items) =>
        new(ConfigFormat.Yaml, string.Concat(Lines(items, 0).Select(static line => line + "\n")));

    /// <summary>A namespace of Apollo. An item without a key is a comment or an empty line.</summary>
    public static ConfigDocument Properties(IEnumerable<(string Key, string Value, string? Comment)> items) =>
        new(
            ConfigFormat.Properties,
            string.Concat(
                items.Select(static item =>
                    string.Concat(
                        (item.Comment ?? "")
                            .Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
                            .Select(static line => $"# {line.TrimStart('#', '!', ' ')}\n")
                    )
                    + (
                        item.Key.Length > 0
                            ? PropertiesEditor.EscapeKey(item.Key, asciiOnly: false)
                                + $"={PropertiesEditor.EscapeValue(item.Value, asciiOnly: false)}\n"
                        : string.IsNullOrEmpty(item.Comment) ? "\n"
                        : ""
                    )
                )
            )
        );

    /// <summary>The keys below one that has a value itself stay whole, because YAML cannot nest them.</summary>
    private static IEnumerable<string> Lines(IEnumerable<KeyValuePair<string, string>> items, int depth) =>
        items
            .GroupBy(static item => item.Key.Split('/')[0])
            .SelectMany(group =>
                depth >= ConfigLimits.NestingDepth || group.Any(item => item.Key == group.Key)
                    ? group.Select(static item => $"{YamlText.Name(item.Key)}: {YamlText.Quote(item.Value)}")
                    : Lines(
                            group.Select(item => KeyValuePair.Create(item.Key[(group.Key.Length + 1)..], item.Value)),
                            depth + 1
                        )
                        .Select(static line => "  " + line)
                        .Prepend($"{YamlText.Name(group.Key)}:")
            );
}
