using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Input;

/// <summary>Splits the keys of other systems into their parts.</summary>
internal static class ForeignKeys
{
    public static KeyPart[] DotNet(string key) => [.. key.Split(KeyText.Separator).Select(name => new KeyPart(name))];

    /// <summary>
    /// Keeps the last of two equal keys. Numbers in brackets that do not begin with 0 are the keys of a map, as in
    /// <c>pages[404]</c>.
    /// </summary>
    public static List<Setting> Normalise(IEnumerable<Setting> written)
    {
        var settings = written
            .Select(static one => WithCaveat(one) with { Parts = SpringKeys.WithBrackets(one.Parts) })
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

    private static Setting WithCaveat(Setting setting) =>
        Credentials.IsEncryptedBySops(setting.Text)
            ? setting with
            {
                Caveat = "The file is still encrypted with sops. Decrypt it, and migrate again.",
            }
            : setting;
}
