using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Bulk;

/// <summary>Secrets and flags are set by people, so files that lack them do not remove them.</summary>
public static class Unmanaged
{
    /// <summary>A directory manages a document of flags only if it has its file.</summary>
    public static bool IsFlags(ConfigPath path) => path.Name == FlagDocuments.Name;

    /// <summary>True if a document without a file is neither pruned nor pulled.</summary>
    internal static bool StaysWithoutFile(ConfigPath path, ConfigDocument? published) =>
        IsFlags(path) || SecretMask.IsIn(published?.Content);

    /// <summary>
    /// The file with the published secrets that it lacks. A mask under another key is a renamed secret.
    /// </summary>
    /// <param name="known">Gives the document that the files last knew.</param>
    /// <exception cref="ConfigException">The file has no place for one of the secrets.</exception>
    internal static (ConfigDocument Document, IReadOnlySet<string> Kept) WithSecrets(
        ConfigPath path,
        ConfigDocument file,
        ConfigDocument? published,
        Func<ConfigDocument?> known
    )
    {
        var kept = new HashSet<string>(KeyText.Identity);
        if (!SecretMask.IsIn(published?.Content))
        {
            return (file, kept);
        }

        var (written, present) = (ValuesByUnit(path, file), ValuesByUnit(path, published));
        var named = written.SelectMany(static unit => unit).SelectMany(static one => SecretMask.AllIn(one.Text));
        var masks = named.ToHashSet();
        foreach (var (key, value) in SecretSealer.SecretsOf(path, published))
        {
            var unit = DocumentMerge.UnitOf(key);
            if (SecretMask.AllIn(value.Text).Any(masks.Contains) || (unit == key && written.Contains(key)))
            {
                continue;
            }

            // An index may mean another element in an edited list, so a secret cannot be put back into one.
            var plain = present[unit].Where(static one => !SecretMask.IsIn(one.Text));
            if (!written.Contains(unit) || written[unit].ToHashSet().SetEquals(plain))
            {
                kept.Add(unit);
            }
            else if (
                !HasMask(written[unit]) || !HasMask(ValuesByUnit(path, known())[unit].Where(one => one.Key == key))
            )
            {
                throw Refusal.Invalid(
                    $"The list '{ConfigNames.Shorten(unit)}' has the secret '{ConfigNames.Shorten(key)}', "
                        + "which the file lacks.",
                    "documents",
                    $"Copy the secret's mask into the file. 'concord config export {path}' prints it."
                );
            }
        }

        return (kept.Count == 0 ? file : SettingsCopy.Into(file, published!, path.Name, kept, null), kept);
    }

    private static bool HasMask(IEnumerable<(string Key, string Text)> values) =>
        values.Any(static one => SecretMask.IsIn(one.Text));

    private static ILookup<string, (string Key, string Text)> ValuesByUnit(ConfigPath path, ConfigDocument? document) =>
        SecretSealer
            .ValuesOf(path, document)
            .ToLookup(
                static one => DocumentMerge.UnitOf(one.Key),
                static one => (one.Key, one.Value.Text),
                KeyText.Identity
            );
}
