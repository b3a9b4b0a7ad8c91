using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Input;

/// <summary>Splits the keys of other systems into their parts.</summary>
internal static partial class ForeignKeys
{
    public static KeyPart[] DotNet(string key) => [.. key.Split(KeyText.Separator).Select(name => new KeyPart(name))];

    /// <summary>
    /// Dots separate, and brackets hold an index or one name: <c>a.b[0]</c>, <c>levels[com.shop]</c>. A key with a
    /// colon is that of a .NET service, so its dots stay.
    /// </summary>
    public static KeyPart[] Java(string key) =>
        key.Split('[')[0].Contains(KeyText.Separator, StringComparison.Ordinal) || key.Length == 0
            ? DotNet(key)
            :
            [
                .. JavaPart()
                    .Matches(key)
                    .SelectMany(static part =>
                        part.Groups["index"] is { Success: true } index
                            ? [new(index.Value, true)]
                            : DotNet(part.Groups["name"].Value)
                                .Select(one => one with { IsBracketed = part.Value.StartsWith('[') })
                    ),
            ];

    /// <summary>
    /// Keeps the last of two equal keys. Numbers in brackets that do not begin with 0 are the keys of a map, as in
    /// <c>pages[404]</c>.
    /// </summary>
    public static List<Setting> Normalise(IEnumerable<Setting> written)
    {
        var settings = written
            .Select(WithBrackets)
            .GroupBy(static one => one.Key, static (_, same) => same.Last())
            .ToList();
        if (settings.Find(static one => one.Key.Length > ConfigLimits.KeyCharacters) is { } tooLong)
        {
            throw MigrationException.Malformed(
                $"The key '{ConfigNames.Shorten(tooLong.Key)}'",
                $"it has more than {ConfigLimits.KeyCharacters} characters."
            );
        }

        var keys = settings.SelectMany(static one => one.Groups().Append(one.Key)).ToHashSet(KeyText.Identity);
        return settings.ConvertAll(one =>
            one with
            {
                Parts = [.. one.Parts.Select((part, at) => part with { IsIndex = IsInList(one, at) })],
            }
        );

        bool IsInList(Setting one, int at) =>
            one.Parts[at].IsIndex && keys.Contains(KeyText.Join(Setting.Join(one.Parts.Take(at)), "0"));
    }

    /// <summary>Spring ends a group's name at a dot, so such a name keeps its brackets. A value's needs none.</summary>
    private static Setting WithBrackets(Setting setting) =>
        setting with
        {
            Parts =
            [
                .. setting.Parts.Select(
                    (part, at) =>
                        part.IsBracketed
                        && at < setting.Parts.Count - 1
                        && part.Name.Contains('.', StringComparison.Ordinal)
                            ? new KeyPart($"[{part.Name}]")
                            : part with
                            {
                                IsBracketed = false,
                            }
                ),
            ],
        };

    [GeneratedRegex(@"\[(?:(?<index>[0-9]+)|(?<name>[^\[\]]+))\]|(?<name>[^.][^.\[]*)|(?<![^.])(?<name>)(?![^.])")]
    private static partial Regex JavaPart();
}
