using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Merging;

public readonly record struct ValueChange(string Key, Written Old, Written New);

/// <summary>
/// Divides the change of a document into units that can be published apart. A unit is a key, a whole list, or a value
/// together with the group that it replaces.
/// </summary>
public static class ChangeUnits
{
    /// <summary>The unit of a deletion, of another format, and of a change that no key shows.</summary>
    public const string Document = "";

    /// <summary>The changed values by their units, in byte order of the keys.</summary>
    public static ILookup<string, ValueChange> Of(ConfigPath path, ConfigDocument? before, ConfigDocument? after)
    {
        var changes = before == after || after is null ? [] : Values(path, before, after);
        var units = changes.Select(static one => DocumentMerge.UnitOf(one.Key)).ToHashSet(KeyText.Identity);
        if (changes.Count == 0 && before != after)
        {
            changes.Add(new(Document, Whole(before, before?.Content), Whole(after, after?.Content)));
        }
        else if (before is not null && Whole(before, "") != Whole(after, ""))
        {
            changes.Add(new(Document, Whole(before, ""), Whole(after, "")));
        }

        return changes.ToLookup(
            one => KeyText.Upwards(one.Key).LastOrDefault(units.Contains, one.Key),
            KeyText.Identity
        );

        static Written Whole(ConfigDocument? document, string? text) =>
            document is null ? default : new($"{document.Format} {text}", false, document.KeepsReferences is true);
    }

    /// <summary>
    /// The document with some of the units. It has the text of <paramref name="before"/>, unless it takes the unit
    /// <see cref="Document"/>.
    /// </summary>
    /// <param name="prefersLines">Copied lines keep their notation and place, but may bring comments along.</param>
    /// <returns>Null if no edit gives exactly these values and types.</returns>
    public static ConfigDocument? Take(
        ConfigPath path,
        ConfigDocument? before,
        ConfigDocument after,
        IReadOnlySet<string> units,
        Action? checkpoint = null,
        bool prefersLines = true
    )
    {
        var (start, source) = (before ?? after with { Content = "" }, after);
        var copied = units;
        if (units.Contains(Document))
        {
            (start, source) = (source, start);
            copied = Of(path, before, after)
                .Select(static one => one.Key)
                .Except(units, KeyText.Identity)
                .ToHashSet(KeyText.Identity);
        }

        var settings = new ComparedSettings(path, start, source) { ComparesAllTypes = true };
        var expected = settings
            .Of(start)
            .Where(one => !IsCopied(one.Key))
            .Concat(settings.Of(source).Where(one => IsCopied(one.Key)))
            .ToDictionary(KeyText.Identity);

        return prefersLines ? ByLines() ?? ByKeys() : ByKeys() ?? ByLines();

        ConfigDocument? ByLines() =>
            start.Format == source.Format
                ? Verified(() => KeyRevert.Of(path, source, start, [.. copied], checkpoint))
                : null;

        ConfigDocument? ByKeys() => Verified(() => SettingsCopy.Into(start, source, path.Name, copied, checkpoint));

        bool IsCopied(string key) => KeyText.Upwards(key).Any(copied.Contains);

        ConfigDocument? Verified(Func<ConfigDocument> way)
        {
            try
            {
                var result = way();
                return DocumentMerge.Changes(expected, settings.Of(result)).Count == 0 ? result : null;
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

    private static List<ValueChange> Values(ConfigPath path, ConfigDocument? before, ConfigDocument after)
    {
        try
        {
            var settings = new ComparedSettings(path, before, after) { ComparesAllTypes = true };
            var old = settings.Of(before, ConfigLimits.MergedKeyCharacters);
            var now = settings.Of(after, ConfigLimits.MergedKeyCharacters);
            return DocumentMerge
                .Changes(old, now)
                .ConvertAll(key => new ValueChange(key, old.GetValueOrDefault(key), now.GetValueOrDefault(key)));
        }
        catch (ConfigException)
        {
            // As in a merge, a text that this version cannot read, or whose keys are too long, counts as a whole.
            return [];
        }
    }
}
