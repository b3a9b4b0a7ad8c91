using System.Text.RegularExpressions;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Model;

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
internal static class FileSettings
{
    /// <summary>The settings of JSON, YAML or .properties. Other formats and malformed documents have none.</summary>
    public static IReadOnlyList<FileSetting> Of(ConfigurationDocument document)
    {
        try
        {
            return document.Format is DocumentFormat.Json or DocumentFormat.Yaml or DocumentFormat.Properties
                ?
                [
                    .. Contents
                        .Read("", document.Content, document.ToModel().Format, isJava: false)
                        .SelectMany(static one => one.Settings)
                        .Select(Of),
                ]
                : [];
        }
        catch (MigrationException)
        {
            // The server parses it too, and names the error with its place.
            return [];
        }
    }

    private static FileSetting Of(Setting setting)
    {
        var key = string.Concat(setting.Parts.Select(static part => part.IsIndex ? $"[{part.Name}]" : $":{part.Name}"));
        return new(key[1..] + (setting.Kind == ScalarKind.EmptyList ? "[]" : ""), setting.Text);
    }
}
