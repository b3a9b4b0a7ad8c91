using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Bulk;

/// <summary>A mask in a file stands for the secret that its key has now. So a file never undoes a rotation.</summary>
internal static class FileSecrets
{
    /// <exception cref="ConfigException">A mask stands for no published secret.</exception>
    public static ConfigDocument WithCurrentMasks(ConfigPath path, ConfigDocument file, ConfigDocument? published)
    {
        var wanted = SecretSealer.SecretsOf(path, file).ToList();
        if (wanted.Count == 0)
        {
            return file;
        }

        var current = SecretSealer
            .SecretsOf(path, published)
            .ToDictionary(static one => one.Key, MasksOf, KeyText.Identity);
        var (live, named) = (
            current.Values.SelectMany(static masks => masks).ToHashSet(),
            wanted.SelectMany(MasksOf).ToHashSet()
        );
        var renewed = new Dictionary<string, string>();
        foreach (var secret in wanted)
        {
            var (masks, present) = (MasksOf(secret), current.GetValueOrDefault(secret.Key, []));
            foreach (var (index, mask) in masks.Index())
            {
                // A live mask keeps its secret, also under another key.
                var isRotated =
                    !live.Contains(mask)
                    && present.Length == masks.Length
                    && !named.Contains(present[index])
                    && Element(path, file, secret.Key).SequenceEqual(Element(path, published, secret.Key));
                var meant = isRotated ? present[index] : mask;
                if (!live.Contains(meant) || renewed.GetValueOrDefault(mask, meant) != meant)
                {
                    throw Refusal.Invalid(
                        $"The mask of '{ConfigNames.Shorten(secret.Key)}' stands for no published secret.",
                        "documents",
                        $"Set the secret ('concord config put {path} KEY=- --secret'), publish it, and export again."
                    );
                }

                renewed[mask] = meant;
            }
        }

        return file with
        {
            Content = SecretMask.Replace(file.Content, mask => renewed.GetValueOrDefault(mask, mask)),
        };
    }

    private static string[] MasksOf(FlatSetting setting) => [.. SecretMask.AllIn(setting.Value.Text)];

    /// <summary>The plain values beside a key in a list, because its index may now mean another element.</summary>
    private static IEnumerable<(string, string)> Element(ConfigPath path, ConfigDocument? document, string key) =>
        KeyText.Upwards(key).LastOrDefault(static one => one.Split(KeyText.Separator)[^1].All(char.IsAsciiDigit))
            is { } element
            ? SecretSealer
                .ValuesOf(path, document)
                .Where(one => KeyText.IsAtOrBelow(one.Key, element) && !SecretMask.IsIn(one.Value.Text))
                .Select(static one => (one.Key, one.Value.Text))
            : [];
}
