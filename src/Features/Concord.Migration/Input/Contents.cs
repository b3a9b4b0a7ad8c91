using System.Text.Json;
using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Input;

/// <summary>Reads the settings of a file, or of a value that holds a whole document.</summary>
public static partial class Contents
{
    /// <param name="isJava">YAML follows Spring's rules for keys and values.</param>
    /// <exception cref="MigrationException">The text is malformed, or does not consist of settings.</exception>
    public static IReadOnlyList<SourceDocument> Read(string origin, string text, ConfigFormat format, bool isJava)
    {
        var texts = Split(text, format);
        return
        [
            .. texts.Select(
                (one, i) =>
                    ReadOne(texts.Count == 1 ? origin : $"{origin} (document {i + 1})", new(format, one), isJava)
            ),
        ];
    }

    /// <summary>The documents between the lines <c>---</c> or <c>#---</c>.</summary>
    public static IReadOnlyList<string> Split(string text, ConfigFormat format) =>
        format switch
        {
            ConfigFormat.Yaml => ForeignYaml.Split(text),
            ConfigFormat.Properties => JavaProperties.Split(text),
            _ => [text],
        };

    /// <summary>For systems that deliver any content. What has no settings is kept as a text.</summary>
    internal static IReadOnlyList<SourceDocument> ReadOrKeep(
        SourceSet set,
        string origin,
        string text,
        ConfigFormat format,
        bool isJava = true
    )
    {
        try
        {
            return Read(origin, text, format, isJava);
        }
        catch (MigrationException e)
        {
            set.Note(origin, $"It is kept as one text. {e.Message}");
            return [SourceDocument.OfText(origin, text)];
        }
    }

    /// <summary>Null for an unknown extension. XML is nearly always the file of a library, such as logback.</summary>
    internal static ConfigFormat? FormatOf(string? extension) =>
        extension?.TrimStart('.').ToLowerInvariant() switch
        {
            "json" => ConfigFormat.Json,
            "yaml" or "yml" => ConfigFormat.Yaml,
            "properties" => ConfigFormat.Properties,
            "toml" => ConfigFormat.Toml,
            "env" => ConfigFormat.Env,
            "xml" or "html" or "text" or "txt" or "ini" or "conf" => ConfigFormat.Text,
            _ => null,
        };

    /// <summary>Removes only the extension of a format, because names often have dots.</summary>
    internal static string StemOf(string name) =>
        FormatOf(Path.GetExtension(name)) is null ? name : Path.GetFileNameWithoutExtension(name);

    /// <summary>The format of a text without a name, by its first line that is not a comment.</summary>
    internal static ConfigFormat Guess(string text) =>
        FirstSetting().Match(text).Groups["sign"].Value switch
        {
            "{" => ConfigFormat.Json,
            ":" => ConfigFormat.Yaml,
            "=" or "[" when TomlTable().IsMatch(text) => ConfigFormat.Toml,
            "=" => ConfigFormat.Properties,
            _ => ConfigFormat.Text,
        };

    internal static bool HasSpringKeys(string text) => SpringKey().IsMatch(text);

    private static SourceDocument ReadOne(string origin, ConfigDocument document, bool isJava)
    {
        if (document.Format == ConfigFormat.Text)
        {
            return SourceDocument.OfText(origin, document.Text);
        }

        isJava &= document.Format is ConfigFormat.Yaml or ConfigFormat.Properties;
        var settings = document.Format switch
        {
            ConfigFormat.Json => Flatten(ForeignJson.Parse(origin, document.Text)),
            ConfigFormat.Yaml => Flatten(ForeignYaml.Parse(origin, document.Text, isJava)),
            ConfigFormat.Properties => JavaProperties
                .Read(document.Text)
                .Select(static one => new Setting(SpringKeys.Split(one.Key), one.Value)),
            _ => SettingsOf(Parse(origin, document), []),
        };
        return new(origin, ForeignKeys.Normalise(Limited(origin, settings)))
        {
            Original = document,
            Rule = isJava ? OverrideRule.Spring : OverrideRule.ByKey,
        };

        IEnumerable<Setting> Flatten(JsonElement top) =>
            top.ValueKind is JsonValueKind.Object or JsonValueKind.Null
                ? top.Flatten([], isJava ? SpringKeys.Split : ForeignKeys.DotNet)
                : throw MigrationException.Malformed(origin, "it is a list or a single value.");
    }

    private static List<Setting> Limited(string origin, IEnumerable<Setting> settings) =>
        settings.Take(ConfigLimits.KeysPerView + 1).ToList() is { Count: <= ConfigLimits.KeysPerView } all
            ? all
            : throw MigrationException.Malformed(origin, $"it has more than {ConfigLimits.KeysPerDocument} keys.");

    private static ConfigNode Parse(string origin, ConfigDocument document)
    {
        try
        {
            return (document with { KeepsReferences = true }).Parse(ConfigNames.DefaultName);
        }
        catch (ConfigException e)
        {
            throw MigrationException.Malformed(origin, $"line {e.Error.Line} is not {document.Format.Word()}.", e);
        }
    }

    /// <summary>The settings of a tree of Concord, as services get them if it has no references.</summary>
    internal static IEnumerable<Setting> SettingsOf(ConfigNode node, KeyPart[] key)
    {
        var below = node.Children.SelectMany(child => SettingsOf(child, [.. key, new(child.Name, node.IsList)]));
        return key is not [] && (node.IsEmpty ? node.Emptiness() : node.Value) is { } value
            ? below.Prepend(new(key, ReferenceText.Unescape(value.Text), value.Kind))
            : below;
    }

    [GeneratedRegex(@"\A(?>\s+|#.*|---)*(?:(?<sign>[{\[])|[\w.\[\]""'-]+[ \t]*(?<sign>=|:(?=\s)))")]
    private static partial Regex FirstSetting();

    [GeneratedRegex(@"^\[+[A-Za-z][\w.-]*\]+\r?$", RegexOptions.Multiline)]
    private static partial Regex TomlTable();

    [GeneratedRegex(@"^spring[.:]", RegexOptions.Multiline)]
    private static partial Regex SpringKey();
}
