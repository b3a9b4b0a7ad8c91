using System.Text;
using System.Text.RegularExpressions;
using Concord.Documents.Editing;
using Concord.Documents.Model;
using YamlDotNet.Core;

namespace Concord.Documents.Formats;

/// <summary>A place where services would probably not get what the author meant.</summary>
/// <param name="Problem">It quotes no value, which may be a password. It stays the same if lines move.</param>
/// <param name="Line">0 if it is unknown.</param>
public sealed record Misreading(string Problem, string Remedy, int Line = 0);

/// <summary>Finds texts in a valid document that were meant for another program, not for services.</summary>
public static partial class Misreadings
{
    private const string Decrypt = "Decrypt the file, and mark its values as secret.";
    private const string Import = "'concord config import FILE APP/default' puts each part into its environment.";

    /// <param name="isForeign">The clients of another system get its text, and read it by their own rules.</param>
    public static IEnumerable<Misreading> Of(ConfigDocument document, ConfigNode tree, bool isForeign = false)
    {
        var settings = FlatSettings.Of(tree);
        var found = Ciphertexts(settings).Concat(ConflictMarkers.In(document.Text));
        return isForeign || document.Format == ConfigFormat.Text
            ? found
            : found
                .Concat(Profiles(document, tree))
                .Concat(SpecialSpaces(document))
                .Concat(BareReferences(document))
                .Concat(TwoSpellings(settings))
                .Concat(IndexesInNames(document, settings))
                .Concat(ForeignExports.Misreadings(document, settings));
    }

    /// <summary>The program that has encrypted a value. Null for a clear text.</summary>
    public static string? EncryptedWith(string value) =>
        Credentials.IsEncryptedBySops(value) ? "sops"
        : value.StartsWith("{cipher}", StringComparison.Ordinal) ? "Spring Cloud Config"
        : null;

    /// <summary>The key of sops' checksum also shows a file whose values have become secrets.</summary>
    private static IEnumerable<Misreading> Ciphertexts(List<FlatSetting> settings) =>
        from one in settings
        let tool = one.Key is "sops:mac" or "sops_mac" ? "sops" : EncryptedWith(one.Value.Text)
        where tool is not null
        select new Misreading($"{Quoted(one.Key)} is still encrypted with {tool}.", Decrypt, one.Value.Line);

    private static IEnumerable<Misreading> Profiles(ConfigDocument document, ConfigNode tree)
    {
        var text = document.Format == ConfigFormat.Properties ? document.Text : "";
        if (SpringPart().Match(text) is { Success: true } part && SpringCondition().IsMatch(text))
        {
            var line = TextPositions.OfChar(text, part.Index).Line;
            yield return new("'#---' begins a part for a Spring profile, which all services would get.", Import, line);
        }

        if (document.Format is ConfigFormat.Properties or ConfigFormat.Yaml)
        {
            foreach (var group in tree.Children.Where(static one => QuarkusProfile().IsMatch(one.Name)))
            {
                yield return new($"{Quoted(group.Name)} names a profile, but would be a part of the key.", Import);
            }
        }
    }

    private static IEnumerable<Misreading> SpecialSpaces(ConfigDocument document) =>
        document.Format != ConfigFormat.Yaml || Ascii.IsValid(document.Text)
            ? []
            : YamlInput
                .Scalars(YamlInput.Of(document.Text))
                .Where(static one => one.Style == ScalarStyle.Plain && SpaceAsSyntax().IsMatch(one.Value))
                .Select(static one => new Misreading(
                    "A special space, such as a no-break space, would be a part of a name or value.",
                    "Replace it with an ordinary space, or quote the string.",
                    (int)one.Start.Line
                ));

    private static IEnumerable<Misreading> BareReferences(ConfigDocument document) =>
        document is not { Format: ConfigFormat.Env, KeepsReferences: not true, Text: var text }
            ? []
            : EnvReader
                .LinesOf(text)
                .Where(one => BareReference().IsMatch(text.AsSpan()[one.ValueStart..one.ValueEnd]))
                .Select(static one => new Misreading(
                    $"{Quoted(one.Key)} has a $NAME, which a shell or Compose would fill in.",
                    "Write ${NAME} for a reference, or use single quotes."
                ));

    private static IEnumerable<Misreading> TwoSpellings(List<FlatSetting> settings) =>
        !settings.Exists(static one => one.Key.Contains('.', StringComparison.Ordinal))
            ? []
            : settings
                .GroupBy(static one => KeyText.Undotted(one.Key), KeyText.Identity)
                .Where(static same => same.Skip(1).Any())
                .Select(static same => new Misreading(
                    $"{Quoted(same.First().Key)} and {Quoted(same.Last().Key)} are one key, which is written twice.",
                    "Remove one of the two.",
                    same.Max(static one => one.Value.Line)
                ));

    private static IEnumerable<Misreading> IndexesInNames(ConfigDocument document, List<FlatSetting> settings) =>
        from one in settings
        where document.Format != ConfigFormat.Properties && TypedKeys.WithIndexes(one.Key) != one.Key
        select new Misreading(
            $"{Quoted(one.Key)} has brackets in a name, and is no element of a list.",
            "Write a list, or the index as a name in its group. 'concord config import' reads Spring's notation.",
            one.Value.Line
        );

    private static string Quoted(string key) => $"'{ConfigNames.Shorten(key)}'";

    [GeneratedRegex(@"^[#!]---[ \t\r]*$", RegexOptions.Multiline)]
    private static partial Regex SpringPart();

    [GeneratedRegex(@"^(?>[ \t]*)spring\.(?:config\.activate\.|profiles[ \t]*[=:])", RegexOptions.Multiline)]
    private static partial Regex SpringCondition();

    [GeneratedRegex(@"\A%[A-Za-z][\w,-]*(?:\.|\z)")]
    private static partial Regex QuarkusProfile();

    /// <summary>As indentation, after a dash or after a name's colon.</summary>
    [GeneratedRegex(@"\A(?:-|[\w.""'/-]+:)?[" + ConfusableCharacters.Spaces + "]")]
    private static partial Regex SpaceAsSyntax();

    [GeneratedRegex(@"\A(?!\s*')(?>(?:[^\\$]+|\\.|\$\$|\$(?![A-Za-z_]))*)\$[A-Za-z_]", RegexOptions.Singleline)]
    private static partial Regex BareReference();
}
