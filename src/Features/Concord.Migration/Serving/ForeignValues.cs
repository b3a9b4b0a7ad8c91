using System.Text.Json;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Serving;

/// <param name="Key">As the old system spells it, such as <c>cors[/**].origins[0]</c>.</param>
public readonly record struct ForeignValue(string Key, string Text, ScalarKind Kind = ScalarKind.Text);

/// <summary>The keys of a text as other systems send them: flat, in their spelling and in their order.</summary>
public static class ForeignValues
{
    /// <param name="separator">Consul's keys have '/', also before an index.</param>
    /// <exception cref="MigrationException">The text is malformed.</exception>
    public static List<ForeignValue> Of(string origin, string text, ConfigFormat format, char separator = '.')
    {
        var values = format switch
        {
            ConfigFormat.Properties => JavaProperties
                .Read(text)
                .Select(static one => new ForeignValue(one.Key, one.Value)),
            ConfigFormat.Json => Flatten(ForeignJson.Parse(origin, text), null),
            _ => ForeignYaml.Split(text).SelectMany(one => Flatten(ForeignYaml.Parse(origin, one, isJava: true), null)),
        };
        return [.. values.GroupBy(static one => one.Key, static (_, same) => same.Last())];

        IEnumerable<ForeignValue> Flatten(JsonElement node, string? key) =>
            node.ValueKind switch
            {
                JsonValueKind.Object => node.Members()
                    .SelectMany(one =>
                        Flatten(
                            one.Value,
                            key is null ? one.Name
                                : separator == '.' && one.Name.StartsWith('[') ? key + one.Name
                                : key + separator + one.Name
                        )
                    ),
                JsonValueKind.Array when node.GetArrayLength() > 0 => node.Items()
                    .SelectMany((one, i) => Flatten(one, separator == '.' ? $"{key}[{i}]" : $"{key}{separator}{i}")),
                _ when key is null => [],
                JsonValueKind.Number => [new(key, node.Text()!, ScalarKind.Number)],
                JsonValueKind.True or JsonValueKind.False => [new(key, node.Text()!, ScalarKind.Boolean)],
                JsonValueKind.String => [new(key, node.Text()!)],
                _ => [new(key, "")],
            };
    }

    /// <summary>A part with the condition that Spring finds in its text.</summary>
    /// <returns>Null if the text has several documents, or a condition that Spring may not recognise.</returns>
    /// <exception cref="MigrationException">The text is malformed.</exception>
    public static ForeignPart? PartOf(ConfigPath path, string text, ConfigFormat format)
    {
        if (format is not (ConfigFormat.Yaml or ConfigFormat.Properties))
        {
            return new(path);
        }

        var values = Of(path.Text, text, format)
            .FindAll(static one =>
                string.Concat(one.Key.Where(char.IsLetter)).ToUpperInvariant()
                    is "SPRINGCONFIGACTIVATEONPROFILE"
                        or "SPRINGPROFILES"
            );
        var key = Array.Find([ForeignPart.NewKey, ForeignPart.OldKey], known =>
            values.TrueForAll(one => SpringKeys.Relaxed(ListOrKey(one.Key)) == SpringKeys.Relaxed(known))
        );
        var sections = format == ConfigFormat.Properties ? JavaProperties.Split(text) : ForeignYaml.Split(text);
        var profiles = SpringKeys.Condition(values.Select(static one => one.Text));
        return sections.Count == 1 && key is not null
            ? new(path, profiles) { Key = profiles.Length == 0 ? ForeignPart.NewKey : key }
            : null;
    }

    /// <summary>Later sources win. Each list comes from one of them.</summary>
    public static List<ForeignValue> Merge(IEnumerable<IReadOnlyList<ForeignValue>> sources) =>
        sources.Aggregate(new List<ForeignValue>(), static (lower, upper) =>
        {
            var replaced = upper.Select(static one => ListOrKey(one.Key)).ToHashSet();
            return [.. lower.Where(one => !replaced.Contains(ListOrKey(one.Key))), .. upper];
        });

    private static string ListOrKey(string key)
    {
        for (var at = key.IndexOf('[', StringComparison.Ordinal); at >= 0; at = key.IndexOf('[', at + 1))
        {
            if (key.AsSpan(at + 1).TrimStart("0123456789") is [']', ..])
            {
                return key[..at];
            }
        }

        return key;
    }
}
