using System.Globalization;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Settings = System.Collections.Generic.Dictionary<string, Concord.Documents.Merging.Written>;

namespace Concord.Documents.Merging;

/// <param name="Changes">A removed element has its old index, and the others have their new one.</param>
public sealed record ElementChanges(IReadOnlyList<KeyDifference> Changes)
{
    public static ElementChanges None { get; } = new([]);

    public bool Equals(ElementChanges? other) => other is not null && Changes.SequenceEqual(other.Changes);

    public override int GetHashCode() => Changes.Count;
}

/// <summary>
/// Compares lists by their elements. By keys, removing the first element changes all others. Programs need that form,
/// but people cannot see in it what has happened.
/// </summary>
public static class ListDiff
{
    /// <summary>Sets <see cref="KeyDifference.ByElement"/> for the lists that it describes with fewer rows.</summary>
    /// <param name="before">All settings. They are read only if a list has several changes.</param>
    /// <param name="from">Only lists that begin after so many characters of the keys are compared.</param>
    public static List<KeyDifference> Annotate(
        List<KeyDifference> changes,
        IEnumerable<KeyValuePair<string, Written>> before,
        IEnumerable<KeyValuePair<string, Written>> after,
        int from = 0
    )
    {
        var lists = Enumerable
            .Range(0, changes.Count)
            .GroupBy(at => ListOf(changes[at].Key), KeyText.Identity)
            .Where(list => list.Key is not null && list.Count() > 1)
            .Where(list => list.Any(at => changes[at].Kind == KeyChangeKind.Changed))
            .ToList();
        if (lists.Count == 0)
        {
            return changes;
        }

        var old = before.ToLookup(one => ListOf(one.Key), KeyText.Identity);
        var now = after.ToLookup(one => ListOf(one.Key), KeyText.Identity);
        foreach (var list in lists)
        {
            var (key, first) = (list.Key!, list.First());
            if (
                Elements(key, old[key]) is { } left
                && Elements(key, now[key]) is { } right
                && Compare(changes[first].Path, key, left, right).Take(list.Count()).ToList() is var rows
                && rows.Count < list.Count()
            )
            {
                foreach (var at in list)
                {
                    changes[at] = changes[at] with { ByElement = at == first ? new(rows) : ElementChanges.None };
                }
            }
        }

        return changes;

        string? ListOf(string key) =>
            from + DocumentMerge.UnitOf(key[from..]).Length is var end && end < key.Length ? key[..end] : null;
    }

    private static IEnumerable<KeyDifference> Compare(ConfigPath path, string list, Settings[] old, Settings[] now)
    {
        var shift = 0;
        foreach (var (start, end, added) in SequenceDiff.Of([.. old.Select(Identity)], [.. now.Select(Identity)]))
        {
            for (var at = start; at < Math.Max(end, start + added.Count); at++)
            {
                var stays = at < start + added.Count;
                var element = FormattableString.Invariant($"{list}:{(stays ? at + shift : at)}");
                var before = Below(element, at < end ? old[at] : []);
                var after = Below(element, stays ? now[at + shift] : []);
                var changes = Annotate(KeyDiff.Between(path, before, after), before, after, element.Length);
                foreach (var change in changes.SelectMany(static one => one.ByElement?.Changes ?? [one]))
                {
                    yield return change;
                }
            }

            shift += added.Count - (end - start);
        }
    }

    /// <summary>
    /// The settings of each element, by the rest of their keys. Null for numbers that are names, such as errors:404.
    /// </summary>
    private static Settings[]? Elements(string list, IEnumerable<KeyValuePair<string, Written>> settings)
    {
        var byIndex = settings.ToLookup(one => one.Key[(list.Length + 1)..].Split(KeyText.Separator, 2)[0]);
        var elements = Enumerable
            .Range(0, byIndex.Count)
            .Select(static at => at.ToString(CultureInfo.InvariantCulture))
            .Select(at => byIndex[at].ToDictionary(one => one.Key[(list.Length + 1 + at.Length)..], one => one.Value))
            .ToArray();
        return elements.All(static element => element.Count > 0) ? elements : null;
    }

    private static Settings Below(string element, Settings settings) =>
        settings.ToDictionary(one => element + one.Key, static one => one.Value, KeyText.Identity);

    /// <summary>The lengths keep a value from imitating several settings.</summary>
    private static string Identity(Settings element) =>
        string.Concat(element.Select(static one => $"{one.Key.Length} {one.Value.Text!.Length} {one.Key}{one.Value}"));
}
