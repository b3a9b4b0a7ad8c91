using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Editing;

/// <summary>
/// Sets and removes single keys of a document and leaves every other character as it was: comments, order, spacing. The
/// result is read again and compared with the request. An edit that would change anything else is refused.
/// </summary>
public static class DocumentEditor
{
    /// <param name="set">Keys in ':' or '.' form with their new texts.</param>
    /// <param name="remove">Keys that must exist. A group is removed with everything below it.</param>
    /// <param name="checkpoint">Called between the steps of a long edit. It cancels the edit by throwing.</param>
    /// <exception cref="ConfigException">The format or the place does not allow it.</exception>
    public static ConfigDocument Edit(
        ConfigDocument document,
        string name,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove,
        Action? checkpoint = null
    )
    {
        var edited = EditUnchecked(document, name, set, remove, checkpoint);
        Verify(document, edited, name, set, remove);
        return edited;
    }

    /// <summary>As <see cref="Edit"/>, but other keys may change too. The caller must check the result.</summary>
    public static ConfigDocument EditUnchecked(
        ConfigDocument document,
        string name,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove,
        Action? checkpoint
    )
    {
        if (set.Count + remove.Count > ConfigLimits.KeysPerEdit)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"{set.Count + remove.Count} keys in one edit; at most {ConfigLimits.KeysPerEdit} are allowed.",
                    "set",
                    "Replace the whole document instead."
                )
            );
        }

        CheckWritten(set.Sum(static pair => (long)pair.Value.Length));
        CheckKeys(document, name, set, remove);
        // The editors rely on the limits of the readers. Root can store a draft that nothing has checked.
        document.Parse(name);
        var text = document.Text;
        if (remove.Count > 0)
        {
            text = Remove(document.Format, text, FromTheEnd(remove), checkpoint);
        }

        if (set.Count > 0)
        {
            text = Set(
                document.Format,
                text,
                set.Select(static pair => KeyValuePair.Create(pair.Key.Trim(), pair.Value))
                    .OrderBy(static pair => KeyText.Normalise(pair.Key), KeyText.PlaceOrder)
                    .ToList(),
                checkpoint
            );
        }

        return document.WithText(text);
    }

    /// <summary>
    /// The keys to remove, in order: the last elements of a list first, because those after a removed one move up. A
    /// key whose group is removed too is left out.
    /// </summary>
    private static List<string> FromTheEnd(IReadOnlyCollection<string> remove)
    {
        var keys = remove.Select(static key => key.Trim()).ToList();
        var all = keys.Select(KeyText.Normalise).ToHashSet(KeyText.Identity);
        return keys.Where(key => !KeyText.Upwards(KeyText.Normalise(key)).Skip(1).Any(all.Contains))
            .DistinctBy(KeyText.Normalise, KeyText.Identity)
            .OrderByDescending(KeyText.Normalise, KeyText.PlaceOrder)
            .ToList();
    }

    private static string Set(
        ConfigFormat format,
        string text,
        IReadOnlyList<KeyValuePair<string, string>> set,
        Action? checkpoint
    ) =>
        format switch
        {
            ConfigFormat.Json => JsonEditor.Set(text, set, checkpoint),
            ConfigFormat.Properties => PropertiesEditor.Set(text, set),
            ConfigFormat.Yaml => YamlEditor.Set(text, set, checkpoint),
            ConfigFormat.Toml => TomlEditor.Set(text, set, checkpoint),
            ConfigFormat.Ini => IniEditor.Set(text, set, checkpoint),
            ConfigFormat.Env => EnvEditor.Set(text, set, checkpoint),
            _ => throw CannotEdit($"Single keys of documents in {format.Word()} cannot be set.", "set"),
        };

    private static string Remove(ConfigFormat format, string text, IReadOnlyList<string> keys, Action? checkpoint) =>
        format switch
        {
            ConfigFormat.Json => keys.Aggregate(text, (rest, key) => JsonEditor.Remove(rest, key, checkpoint)),
            ConfigFormat.Properties => PropertiesEditor.Remove(text, keys),
            ConfigFormat.Yaml => YamlEditor.Remove(text, keys, checkpoint),
            ConfigFormat.Toml => TomlEditor.Remove(text, keys, checkpoint),
            ConfigFormat.Ini => IniEditor.Remove(text, keys),
            ConfigFormat.Env => EnvEditor.Remove(text, keys),
            _ => throw CannotEdit($"Single keys of documents in {format.Word()} cannot be removed.", "remove"),
        };

    private static void Verify(
        ConfigDocument document,
        ConfigDocument edited,
        string name,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove
    )
    {
        var field = set.Count > 0 ? "set" : "remove";
        var settings = Settings(edited, name, field);
        foreach (var (key, value) in set)
        {
            var expected = document.KeepsReferences is true ? ReferenceText.Escape(value) : value;
            if (
                (!settings.TryGetValue(key, out var found) && !settings.TryGetValue(KeyText.Normalise(key), out found))
                || found.Text != expected
            )
            {
                throw CannotEdit(
                    $"'{ConfigNames.Shorten(key)}' cannot be set in this document without changing its shape.",
                    "set"
                );
            }
        }

        var before = Settings(document, name, field);
        VerifyRemoved(
            before
                .Keys.Where(settings.ContainsKey)
                .Except(set.Select(static pair => KeyText.Normalise(pair.Key)), KeyText.Identity),
            remove
        );
        VerifyOthers(
            before,
            settings,
            set.Select(static pair => pair.Key)
                .Concat(remove.Select(Moved))
                .Select(KeyText.Normalise)
                .ToHashSet(KeyText.Identity),
            field
        );
        VerifyMoved(before, settings, set);
    }

    /// <summary>
    /// The elements of a list may get other numbers, but no other values. In YAML, a block text can take in the blank
    /// lines and comments that followed a removed element.
    /// </summary>
    private static void VerifyMoved(
        Dictionary<string, ConfigValue> before,
        Dictionary<string, ConfigValue> after,
        IReadOnlyCollection<KeyValuePair<string, string>> set
    )
    {
        var known = before
            .Values.Select(static value => value.Text)
            .Concat(set.SelectMany(static pair => (string[])[pair.Value, ReferenceText.Escape(pair.Value)]))
            .Append("")
            .ToHashSet();
        if (after.FirstOrDefault(pair => !known.Contains(pair.Value.Text)).Key is { } key)
        {
            throw CannotEdit($"The edit would change '{ConfigNames.Shorten(key)}' too.", "remove");
        }
    }

    /// <summary>A group can be written in several places of a document, and an editor may find only one.</summary>
    private static void VerifyRemoved(IEnumerable<string> left, IReadOnlyCollection<string> remove)
    {
        var groups = remove.Select(KeyText.Normalise).ToHashSet(KeyText.Identity);
        var lists = remove.Select(Moved).Where(key => !groups.Contains(key)).ToHashSet(KeyText.Identity);
        if (
            left.FirstOrDefault(key =>
                KeyText.Upwards(key).Skip(1).Any(groups.Contains) && !KeyText.Upwards(key).Any(lists.Contains)
            ) is
            { } stays
        )
        {
            throw CannotEdit(
                $"'{ConfigNames.Shorten(stays)}' would stay, because its group is written in several places.",
                "remove"
            );
        }
    }

    /// <summary>
    /// The key that may change by a removal. For an element of a list it is the whole list, because the elements after
    /// it move up.
    /// </summary>
    private static string Moved(string removed)
    {
        var key = KeyText.Normalise(removed);
        var last = key.LastIndexOf(KeyText.Separator);
        return last > 0 && key.AsSpan(last + 1).IndexOfAnyExceptInRange('0', '9') < 0 ? key[..last] : key;
    }

    private static void VerifyOthers(
        Dictionary<string, ConfigValue> before,
        Dictionary<string, ConfigValue> after,
        HashSet<string> changed,
        string field
    )
    {
        var groups = changed.SelectMany(KeyText.Upwards).ToHashSet(KeyText.Identity);
        foreach (var key in before.Keys.Union(after.Keys, KeyText.Identity))
        {
            var (was, has) = (before.TryGetValue(key, out var old), after.TryGetValue(key, out var now));
            if (
                (was == has && old.Text == now.Text && old.IsNull == now.IsNull)
                || KeyText.Upwards(KeyText.Normalise(key)).Any(changed.Contains)
            )
            {
                continue;
            }

            // An empty group may change too: it is no longer empty after something is set in it, and becomes empty when
            // all of it is removed.
            var group = was ? old : now;
            if (
                !(group.IsNull || group.Kind == ScalarKind.EmptyList)
                || (was && has)
                || !groups.Contains(KeyText.Normalise(key))
            )
            {
                throw CannotEdit($"The edit would change '{ConfigNames.Shorten(key)}' too.", field);
            }
        }
    }

    private static Dictionary<string, ConfigValue> Settings(ConfigDocument document, string name, string field)
    {
        try
        {
            return FlatSettings
                .Of(document.Parse(name))
                .ToDictionary(static setting => setting.Key, static setting => setting.Value, KeyText.Identity);
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.MalformedDocument)
        {
            throw CannotEdit($"The document could not be read after this edit: {e.Error.Message}", field);
        }
    }

    /// <summary>
    /// An empty part, as in <c>a::b</c>, is a typing error, unless the document has this key already. Each part of a
    /// new key gets its own indented line. So the text for a key with very many parts would fill the memory.
    /// Spaces around a key count for its length, because the check of the result repeats them for each part.
    /// </summary>
    private static void CheckKeys(
        ConfigDocument document,
        string name,
        IEnumerable<KeyValuePair<string, string>> set,
        IEnumerable<string> remove
    )
    {
        Dictionary<string, ConfigValue>? present = null;
        foreach (
            var (key, field) in set.Select(static pair => (pair.Key, "set"))
                .Concat(remove.Select(static key => (key, "remove")))
        )
        {
            var trimmed = key.Trim();
            if (
                trimmed.Length == 0
                || key.Length > ConfigLimits.KeyCharacters
                || trimmed.Any(char.IsControl)
                || (
                    KeyText.Normalise(trimmed).Split(KeyText.Separator) is var parts
                    && (parts.Contains("") || parts.Length > ConfigLimits.NestingDepth)
                    && !(present ??= Settings(document, name, field)).ContainsKey(trimmed)
                )
            )
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.InvalidKey,
                        $"'{ConfigNames.Shorten(key)}' is not a key.",
                        field,
                        $"Write at most {ConfigLimits.NestingDepth} parts separated by ':' or '.', "
                            + $"with at most {ConfigLimits.KeyCharacters} characters, such as Pricing:Discount."
                    )
                );
            }
        }
    }

    /// <summary>
    /// Refuses an edit before its text is made. New lines repeat the indentation of the document, so a short request
    /// could fill the memory.
    /// </summary>
    /// <param name="characters">The edit writes at least so many.</param>
    internal static void CheckWritten(long characters)
    {
        if (characters > ConfigLimits.DocumentBytes)
        {
            throw DocumentTree.TooLarge(
                $"The document would have more than {ConfigLimits.DocumentBytes} bytes after this edit.",
                "Indent it less, or divide it into several configurations."
            );
        }
    }

    /// <summary>Refuses a removal unless each of its keys is one of <paramref name="found"/> or their groups.</summary>
    internal static void CheckFound(IReadOnlyList<string> keys, IEnumerable<string> found)
    {
        var missing = keys.Select(KeyText.Normalise).ToHashSet(KeyText.Identity);
        missing.ExceptWith(found.SelectMany(KeyText.Upwards));
        if (keys.FirstOrDefault(key => missing.Contains(KeyText.Normalise(key))) is { } unknown)
        {
            throw NotThere(unknown);
        }
    }

    internal static ConfigException CannotEdit(string message, string field) =>
        new(
            new ConfigError(
                ConfigErrorCode.CannotEdit,
                message,
                field,
                "Change the file and put the whole file ('concord config put APP/ENV --file FILE', "
                    + "PUT of the draft in REST)."
            )
        );

    internal static ConfigException InBrackets(string key) =>
        CannotEdit($"'{ConfigNames.Shorten(key)}' cannot be removed from a group in brackets.", "remove");

    internal static ConfigException NotThere(string key) =>
        new(
            new ConfigError(
                ConfigErrorCode.UnknownKey,
                $"There is no key '{ConfigNames.Shorten(key)}' in the document.",
                "remove",
                "Name a key of this document. Keys of other layers are removed in their own documents."
            )
        );
}
