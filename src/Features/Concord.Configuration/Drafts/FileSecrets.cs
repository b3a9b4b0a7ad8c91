using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Drafts;

/// <summary>A mask in a file stands for the secret that its key has now. So a file never undoes a rotation.</summary>
internal static class FileSecrets
{
    /// <summary>
    /// A draft may also have secrets that are not published: new ones, drafted ones, and old ones that replace none.
    /// </summary>
    /// <exception cref="ConfigException">It is not clear which secret an old mask stands for.</exception>
    public static ConfigDocument ForDraft(ConfigState state, ConfigPath path, ConfigDocument file)
    {
        if (!SecretMask.IsIn(file.Content))
        {
            return file;
        }

        var (published, draft) = (state.PublishedDocument(path), state.Draft(path)?.Record);
        var drafted = SecretMask.AllIn(draft?.Content ?? "").ToHashSet();
        if (drafted.Count > 0)
        {
            // What the draft has from its base may have been rotated since.
            drafted.ExceptWith(SecretMask.AllIn(DraftParts.BaseOf(state, path, draft!)?.Content ?? ""));
        }

        var present = SecretMask.IsIn(published?.Content) ? published : draft?.Document;
        var secret = SecretSealer
            .SecretsOf(path, present)
            .Select(static one => SecretSealer.WithoutIndexes(one.Key))
            .ToHashSet(KeyText.Identity);
        return WithCurrentMasks(path, file, present, Stays);

        bool Stays(string key, string mask) =>
            drafted.Contains(mask)
            || !SecretValues.Exists(state, path, mask)
            || !secret.Contains(SecretSealer.WithoutIndexes(key));
    }

    /// <param name="stays">Accepts the mask of a key although it is not published.</param>
    /// <exception cref="ConfigException">A mask stands for no published secret.</exception>
    public static ConfigDocument WithCurrentMasks(
        ConfigPath path,
        ConfigDocument file,
        ConfigDocument? published,
        Func<string, string, bool>? stays = null
    )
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
                if (stays?.Invoke(secret.Key, mask) is true)
                {
                    continue;
                }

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
                        $"Copy the present mask, which 'concord config export {path}' prints. Or delete its line, "
                            + $"or set the secret: 'concord config put {path} KEY=- --secret'."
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
