using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>Copies values and lists between documents of any formats, with their kinds. Other text stays.</summary>
public static class SettingsCopy
{
    /// <summary>The lists of a tree by their keys, without those inside other lists.</summary>
    public static IEnumerable<(string Key, ConfigNode Node)> ListsOf(ConfigNode node, string? key = null) =>
        key is not null && node.IsList
            ? [(key, node)]
            : node.Children.SelectMany(child => ListsOf(child, KeyText.Join(key, child.Name)));

    /// <summary>Makes everything at and below the keys equal to the source.</summary>
    /// <param name="target">Null makes a new document.</param>
    /// <exception cref="ConfigException">The target cannot express the settings.</exception>
    public static ConfigDocument Into(
        ConfigDocument? target,
        ConfigDocument source,
        string name,
        IReadOnlySet<string> keys,
        Action? checkpoint
    )
    {
        var (from, before) = (Values(source), target is null ? [] : Values(target));
        var lists = ListsOf(source.Parse(name)).Where(one => IsCopied(one.Key)).ToList();
        var set = from.Where(one => IsCopied(one.Key)).ToList();
        var expected = before.Where(one => !IsCopied(one.Key)).Concat(set).ToDictionary(KeyText.Identity);
        var start = target ?? source with { Content = source.Format == ConfigFormat.Json ? "{\n}\n" : "" };
        Func<ConfigDocument>[] ways =
            start.Format == ConfigFormat.Text ? [() => source]
            : start.Format == ConfigFormat.Xml
                ?
                [
                    () => ValueReplacer.Replace(start, name, Texts(set).ToDictionary(KeyText.Identity), checkpoint),
                    () => source,
                ]
            : target is null ? [() => source, ByValue, ByList]
            : [ByValue, ByList];
        return ways.Select(Verified).FirstOrDefault(static one => one is not null)
            ?? throw DocumentEditor.CannotEdit(
                $"'{ConfigNames.Shorten(string.Join("', '", keys))}' cannot be copied into this document unchanged.",
                "keys"
            );

        bool IsCopied(string key) => KeyText.Upwards(key).Any(keys.Contains);

        Dictionary<string, ConfigValue> Values(ConfigDocument document) =>
            FlatSettings
                .Of(document.Parse(name))
                .ToDictionary(static one => one.Key, static one => one.Value, KeyText.Identity);

        IEnumerable<KeyValuePair<string, string>> Texts(IEnumerable<KeyValuePair<string, ConfigValue>> values) =>
            values.Select(one =>
                KeyValuePair.Create(
                    one.Key,
                    start.KeepsReferences is true ? ReferenceText.Unescape(one.Value.Text) : one.Value.Text
                )
            );

        ConfigDocument Edit(IEnumerable<KeyValuePair<string, ConfigValue>> values, IEnumerable<string> removed) =>
            Texts(values)
                .OrderBy(static one => one.Key, KeyText.PlaceOrder)
                .Chunk(ConfigLimits.KeysPerEdit)
                .Aggregate(Without(start, name, removed, checkpoint), (document, part) =>
                    CopiedValues.Edit(
                        WithDottedKeys(document, name, part.Select(static one => one.Key), checkpoint),
                        source,
                        name,
                        part,
                        [],
                        [],
                        checkpoint
                    )
                );

        // This keeps the layout of a list.
        ConfigDocument ByValue() =>
            Edit(set, Outermost(before.Keys.Except(expected.Keys, KeyText.Identity), expected.Keys));

        ConfigDocument ByList()
        {
            var listed = lists.Select(static one => one.Key).ToHashSet(KeyText.Identity);
            var edited = Edit(
                set.Where(one => !KeyText.Upwards(one.Key).Any(listed.Contains)),
                Outermost(before.Keys.Where(IsCopied), before.Keys.Where(key => !IsCopied(key)))
            );
            return lists.Aggregate(edited, (document, list) =>
                ListCopy.Into(document, name, list.Key, list.Node, checkpoint)
            );
        }

        ConfigDocument? Verified(Func<ConfigDocument> way)
        {
            try
            {
                var result = way();
                var keepsLists =
                    !CopiedValues.HasKinds(result)
                    || !lists
                        .Select(static one => one.Key)
                        .Except(ListsOf(result.Parse(name)).Select(static one => one.Key), KeyText.Identity)
                        .Any();
                return keepsLists && Meaning(Values(result)).SetEquals(Meaning(expected)) ? result : null;
            }
            catch (ConfigException e)
                when (e.Error.Code
                        is ConfigErrorCode.CannotEdit
                            or ConfigErrorCode.UnknownKey
                            or ConfigErrorCode.MalformedDocument
                )
            {
                return null;
            }
        }
    }

    /// <summary>Removes values, and the groups that have nothing else.</summary>
    /// <exception cref="ConfigException">The format does not allow it.</exception>
    public static ConfigDocument Remove(
        ConfigDocument document,
        string name,
        IReadOnlyList<string> keys,
        Action? checkpoint
    ) =>
        Without(
            document,
            name,
            Outermost(keys, FlatSettings.Of(document.Parse(name)).Select(static one => one.Key).Except(keys)),
            checkpoint
        );

    /// <summary>Adds the missing top-level keys with dots, because the editors would make groups of them.</summary>
    private static ConfigDocument WithDottedKeys(
        ConfigDocument document,
        string name,
        IEnumerable<string> keys,
        Action? checkpoint
    )
    {
        var tree = document.Parse(name);
        var missing = keys.Where(key =>
                CopiedValues.HasKinds(document) && KeyText.Normalise(key) != key && !tree.TryGet(key, out _)
            )
            .ToDictionary(static _ => $"key{Guid.NewGuid():N}");
        return missing.Aggregate(DocumentEditor.Edit(document, name, missing, [], checkpoint), static (marked, one) =>
            marked with
            {
                Content = marked
                    .Content.Replace($"\"{one.Key}\"", one.Key, StringComparison.Ordinal)
                    .Replace(one.Key, QuotedText.Of(one.Value), StringComparison.Ordinal),
            }
        );
    }

    private static ConfigDocument Without(
        ConfigDocument document,
        string name,
        IEnumerable<string> keys,
        Action? checkpoint
    ) =>
        keys.OrderDescending(KeyText.PlaceOrder)
            .Chunk(ConfigLimits.KeysPerEdit)
            .Aggregate(document, (rest, part) => DocumentEditor.Edit(rest, name, [], part, checkpoint));

    /// <summary>A YAML group without keys is null, which would hide the group of a lower layer.</summary>
    private static IEnumerable<string> Outermost(IEnumerable<string> removed, IEnumerable<string> staying)
    {
        var used = staying.SelectMany(KeyText.Upwards).ToHashSet(KeyText.Identity);
        return removed
            .Select(key => KeyText.Upwards(key).LastOrDefault(group => !used.Contains(group), key))
            .Distinct(KeyText.Identity);
    }

    private static HashSet<(string, string, bool)> Meaning(Dictionary<string, ConfigValue> values) =>
        [
            .. values
                .Where(static one => one.Value.Kind != ScalarKind.EmptyObject)
                .Select(static one => (one.Key.ToUpperInvariant(), one.Value.Text, one.Value.IsNull)),
        ];
}
