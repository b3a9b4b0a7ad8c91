using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Migration.Input;
using Concord.Migration.Planning;

namespace Concord.Migration.Comparing;

/// <summary>Replaces <c>{cipher}</c> values with what the Config Server has decrypted, as secrets.</summary>
public sealed partial class ClearValues
{
    private readonly Dictionary<string, string> _byCipher;
    private readonly HashSet<string> _values;

    /// <param name="found">A cipher text with two clear values stays encrypted.</param>
    internal ClearValues(IEnumerable<KeyValuePair<string, string>> found)
    {
        _byCipher = found
            .Distinct()
            .GroupBy(static one => one.Key, static one => one.Value)
            .Where(static same => same.Count() == 1)
            .ToDictionary(static same => same.Key, static same => same.First());
        _values = [.. _byCipher.Values.Where(static one => one.Length > 0)];
    }

    public int Count => _byCipher.Count;

    /// <summary>The export with the clear values, in memory. It must be planned with <see cref="Protect"/>.</summary>
    public Export PutInto(Export export) =>
        export with
        {
            Files =
            [
                .. export.Files.Select(file =>
                    file.Extension is "yml" or "yaml" or "properties" ? file with { Read = () => Replaced(file) } : file
                ),
            ],
        };

    /// <summary>Marks each key with a clear value as secret, also in copies, and hides it in the differences.</summary>
    public MigrationPlan Protect(MigrationPlan plan) =>
        _values.Count == 0
            ? plan
            : plan with
            {
                Documents = [.. plan.Documents.Select(Marked)],
                Differences =
                [
                    .. plan.Differences.Select(one =>
                        one with
                        {
                            Before = Shown(one.Before),
                            After = Shown(one.After),
                        }
                    ),
                ],
            };

    internal static bool IsEncrypted(string value) => value.StartsWith("{cipher}", StringComparison.Ordinal);

    /// <summary>In ASCII, so that it fits a file in any encoding.</summary>
    private static string Escaped(string value, bool isYaml) =>
        string.Concat(
            value
                .EnumerateRunes()
                .Select(rune =>
                    rune.Value is > ' ' and <= '~' and not ('"' or '\\') ? rune.ToString()
                    : isYaml && !rune.IsBmp ? string.Create(CultureInfo.InvariantCulture, $"\\U{rune.Value:X8}")
                    : string.Concat(rune.ToString().Select(static unit => $"\\u{(int)unit:X4}"))
                )
        );

    /// <summary>A comment is not encrypted, so it must keep its cipher text.</summary>
    [GeneratedRegex(@"(?<=^(?![ \t]*!)[^#\n]*)(['""]?)(\{cipher\}[^\s'""]+)\1", RegexOptions.Multiline)]
    private static partial Regex Cipher();

    private string? Shown(string? value) => value is not null && _values.Contains(value) ? ValueCheck.Hidden : value;

    private byte[] Replaced(ExportFile file)
    {
        var isYaml = file.Extension != "properties";
        return Encoding.Latin1.GetBytes(Cipher().Replace(Encoding.Latin1.GetString(file.Read()), Clear));

        // A whole value has quotes in YAML, and none in .properties.
        string Clear(Match match) =>
            !_byCipher.TryGetValue(match.Groups[2].Value, out var clear) || isYaml != (match.Groups[1].Length > 0)
                ? match.Value
            : isYaml ? $"\"{Escaped(clear, isYaml)}\""
            : Escaped(clear, isYaml);
    }

    private PlannedDocument Marked(PlannedDocument planned)
    {
        var (path, document) = (planned.Path, planned.Document);
        if (path.IsImports || path.Application == NameList.Application)
        {
            return planned;
        }

        var keys = FlatSettings
            .Of(document.Parse(path.Name))
            .Where(one =>
                document.Format == ConfigFormat.Text ? HasOne(one.Value.Text) : _values.Contains(one.Value.Text)
            )
            .Select(static one => one.Key)
            .ToList();
        return planned with
        {
            Secrets = [.. planned.Secrets.Union(keys, KeyText.Identity)],
            Credentials = [.. planned.Credentials.Except(keys, KeyText.Identity)],
        };

        bool HasOne(string text) =>
            _values.Any(value =>
                text.Contains(Escaped(value, isYaml: true), StringComparison.Ordinal)
                || text.Contains(Escaped(value, isYaml: false), StringComparison.Ordinal)
            );
    }
}
