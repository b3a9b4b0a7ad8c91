using System.Text.RegularExpressions;
using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>Recognises the exports of other systems, which have other settings when read as plain files.</summary>
public static partial class ForeignExports
{
    /// <summary>An export shows its kind at its start.</summary>
    private const int CharactersSearched = 4096;

    /// <summary>What the text looks like, also if it cannot be parsed. Null for an ordinary document.</summary>
    public static string? Hint(ConfigDocument document)
    {
        var start = document.Text[..Math.Min(document.Text.Length, CharactersSearched)];
        var hasItems = Items().IsMatch(start) && Has("key") && Has("value");
        return document.Format switch
        {
            ConfigFormat.Text => null,
            _ when hasItems && (Has("label") || Has("content_type")) => Advice("an export of Azure", "azure"),
            _ when hasItems && Has("flags") => Advice("an export of Consul", "consul"),
            _ when hasItems && (Has("lineNum") || document.Format == ConfigFormat.Properties) => Advice(
                "a JSON export of Apollo",
                "apollo"
            ),
            ConfigFormat.Yaml or ConfigFormat.Json when Manifest().Match(start) is { Success: true } kind => Advice(
                $"a {kind.Groups[1]} of Kubernetes",
                "kubernetes"
            ),
            ConfigFormat.Yaml
                when start.StartsWith("metadata:", StringComparison.Ordinal)
                    && start.Contains(" dataId:", StringComparison.Ordinal) => Advice(
                "the index of a Nacos export",
                "nacos"
            ),
            _ => null,
        };

        bool Has(string member) => start.Contains($"\"{member}\"", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Why a line was refused, if it seems to have a ':' inside its key.</summary>
    internal static string? Hint(ConfigDocument document, int line) =>
        document.Format == ConfigFormat.Properties
        && ColonInKey().IsMatch(document.Text.Split('\n').ElementAtOrDefault(line - 1) ?? "")
            ? $"A key ends at its first ':' in this format. {Advice("Apollo's text view", "apollo")}"
            : null;

    /// <summary>Names the first key of each kind that its old system read in another way.</summary>
    internal static IEnumerable<Misreading> Misreadings(ConfigDocument document, List<FlatSetting> settings)
    {
        if (Hint(document) is { } hint)
        {
            return [new("Services would get the export's own keys, not the settings in it.", hint)];
        }

        var lines = document.Format == ConfigFormat.Properties ? document.Text : "";
        (string? Key, string Effect, string What, string System)[] findings =
        [
            (KeyOf(ColonInKey()), "ends at its first ':' in this format", "Apollo's text view", "apollo"),
            (KeyOf(UnknownEscape()), "loses a backslash in this format", "Apollo's text view", "apollo"),
            (
                SpringKeys.IsMarked(document) ? null : KeyOf(DotInBrackets()),
                "is split at the dots in its brackets",
                "a file of Spring",
                "spring"
            ),
            (settings.Find(IsConsulDocument).Key, "holds a document as one text", "a key of Consul", "consul"),
            (
                settings.Find(IsVaultReference).Key,
                "is a Key Vault address, not the secret",
                "an export of Azure",
                "azure"
            ),
        ];
        return findings
            .Where(static one => !string.IsNullOrEmpty(one.Key))
            .Select(static one => new Misreading(
                $"'{ConfigNames.Shorten(one.Key!)}' {one.Effect}.",
                Advice(one.What, one.System)
            ));

        string KeyOf(Regex pattern) => pattern.Match(lines).Groups[1].Value;
    }

    public static string Advice(string what, string system) =>
        $"This looks like {what}. 'concord migrate --from {system} PATH' reads it by that system's rules.";

    [GeneratedRegex(@"https://[\w-]+\.vault\.[\w.]+/secrets/[\w/-]+")]
    public static partial Regex KeyVaultSecret();

    private static bool IsConsulDocument(FlatSetting setting) =>
        (setting.Key == "data" || setting.Key.EndsWith(":data", StringComparison.Ordinal))
        && setting.Value.Text.Contains('\n', StringComparison.Ordinal)
        && SettingLine().IsMatch(setting.Value.Text);

    private static bool IsVaultReference(FlatSetting setting) =>
        (setting.Key.EndsWith(":uri", StringComparison.Ordinal) || setting.Value.Text is ['{', ..])
        && KeyVaultSecret().IsMatch(setting.Value.Text);

    [GeneratedRegex("""\A\s*(?:\{\s*"items"\s*:\s*)?\[\s*\{""")]
    private static partial Regex Items();

    [GeneratedRegex("""(?:^ {0,2}kind|"kind"): *"?(ConfigMap|Secret)\b""", RegexOptions.Multiline)]
    private static partial Regex Manifest();

    [GeneratedRegex(@"^([\w.-]+:[\w.:-]+) *=", RegexOptions.Multiline)]
    private static partial Regex ColonInKey();

    [GeneratedRegex(
        @"^([\w.-]+) *=(?>[^\\\n]+|\\[\\tnrfu:=#! $""'])*\\[^\\tnrfu:=#! $""'\r\n]",
        RegexOptions.Multiline
    )]
    private static partial Regex UnknownEscape();

    [GeneratedRegex(@"^([\w.-]+\[[\w-]+\.[\w.-]+\])", RegexOptions.Multiline)]
    private static partial Regex DotInBrackets();

    [GeneratedRegex(@"^[\w.-]+(?::\s|=\w)", RegexOptions.Multiline)]
    private static partial Regex SettingLine();
}
