using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Documents.Merging;

/// <summary>Takes one change out of a draft, and keeps its other changes.</summary>
public static partial class KeyRevert
{
    /// <param name="key">A key, or a group with everything in it.</param>
    /// <exception cref="ConfigException">The draft does not change it, or other keys would change too.</exception>
    public static ConfigDocument Of(
        ConfigPath path,
        ConfigDocument? published,
        ConfigDocument draft,
        string key,
        Action? checkpoint = null
    ) => Of(path, published, draft, [key], checkpoint);

    /// <summary>Takes several changes out at once.</summary>
    /// <inheritdoc cref="Of(ConfigPath, ConfigDocument?, ConfigDocument, string, Action?)" path="/exception"/>
    public static ConfigDocument Of(
        ConfigPath path,
        ConfigDocument? published,
        ConfigDocument draft,
        IReadOnlyList<string> units,
        Action? checkpoint = null
    )
    {
        var named = units.ToHashSet(KeyText.Identity);
        var original = published ?? draft with { Content = "" };
        var settings = new ComparedSettings(path, original, draft);
        var old = settings.Of(published, ConfigLimits.MergedKeyCharacters);
        var expected = settings.Of(draft, ConfigLimits.MergedKeyCharacters);
        var keys = DocumentMerge.Changes(old, expected).FindAll(IsNamed);
        if (keys.Count == 0)
        {
            throw Refusal(ConfigErrorCode.UnknownKey, "is not changed by the draft", "Name a key of the draft's diff.");
        }

        keys.ForEach(one => expected[one] = old.GetValueOrDefault(one));

        // The old lines come first, because an editor would move a key to the end of its group and add quotes.
        return WithOldLines(isWide: false)
            ?? DocumentMerge.Apply(path, settings, draft, original, keys, checkpoint)
            ?? WithOldLines(isWide: true)
            ?? throw Refusal(ConfigErrorCode.CannotEdit, "cannot be reverted alone", "Edit or discard the draft.");

        ConfigDocument? WithOldLines(bool isWide)
        {
            try
            {
                var text = path.IsImports
                    ? original.Text
                    : Restore(original.Text, draft.Text, LinesOf(original, isWide), LinesOf(draft, isWide));
                var result = draft.WithText(text);
                return DocumentMerge.Changes(expected, settings.Of(result)).Count == 0 ? result : null;
            }
            catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.MalformedDocument)
            {
                return null;
            }
        }

        // The readers tell only where a value begins. A wide range includes the lines up to the next value.
        Func<int, bool> LinesOf(ConfigDocument document, bool isWide)
        {
            var all = FlatSettings.Of(document.Parse(path.Name));
            var starts = all.Select(static one => one.Value.Line - 1).Append(-1).Order().ToList();
            var own = all.Where(one => IsNamed(one.Key)).Select(one => one.Value.Line - 1).ToHashSet();
            return line => own.Contains(isWide && starts.BinarySearch(line) is < 0 and var at ? starts[~at - 1] : line);
        }

        bool IsNamed(string key) => KeyText.Upwards(key).Any(named.Contains);

        ConfigException Refusal(ConfigErrorCode code, string reason, string remedy) =>
            new(new(code, $"'{ConfigNames.Shorten(string.Join("', '", units))}' {reason}.", "revert", remedy));
    }

    /// <summary>The new text without the hunks that touch a selected line of either text.</summary>
    private static string Restore(string oldText, string newText, Func<int, bool> inOld, Func<int, bool> inNew)
    {
        var (old, now) = (AfterLineBreak().Split(oldText), AfterLineBreak().Split(newText));
        var lines = new List<string>();
        var (copied, shift) = (0, 0);
        foreach (var (start, end, added) in SequenceDiff.Of(old, now).SelectMany(ByLine))
        {
            var isSelected =
                Enumerable.Range(start, end - start).Any(inOld)
                || Enumerable.Range(start + shift, added.Count).Any(inNew);
            lines.AddRange(old.AsSpan(copied..start));
            lines.AddRange(isSelected ? old.AsSpan(start..end) : added.AsSpan());
            (copied, shift) = (end, shift + added.Count - (end - start));
        }

        return string.Concat(lines.Concat(old[copied..]));
    }

    /// <summary>Neighbouring lines that were edited in place are separate changes.</summary>
    private static IEnumerable<Hunk> ByLine(Hunk hunk) =>
        hunk.Added.Count == hunk.End - hunk.Start
            ? hunk.Added.Select((_, at) => new Hunk(hunk.Start + at, hunk.Start + at + 1, hunk.Added.Slice(at, 1)))
            : [hunk];

    [GeneratedRegex(@"(?<=\n)")]
    private static partial Regex AfterLineBreak();
}
