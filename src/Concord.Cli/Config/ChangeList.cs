using Concord.Cli.Output;
using Concord.Client.Configs;
using Spectre.Console;

namespace Concord.Cli.Config;

/// <summary>
/// Prints changes for people: by configuration, with one line per key. Texts of several lines are printed as blocks.
/// </summary>
internal static class ChangeList
{
    /// <summary>
    /// Keys are padded to the longest one, but not more than this: a single long key must not push all values away.
    /// </summary>
    private const int KeyColumnMax = 40;

    /// <summary>What is printed about one key.</summary>
    internal sealed record Row(ChangeKind Kind, string Key, string? OldValue, string? NewValue, string Origin);

    public static void Write(Screen screen, ConfigurationDiff diff)
    {
        var textOnly = diff.TextOnly.Select(static path => new ChangedPlace(
            path.ToString(),
            [],
            "only the text differs: comments, order, spacing or letter case"
        ));
        DistinctDiffs.WriteConfigurations(screen, ByPath(diff.Changes).Concat(textOnly));
    }

    public static List<ChangedPlace> ByPath(IEnumerable<KeyChange> changes) =>
        [
            .. changes
                .GroupBy(static one => one.Path)
                .Select(static same => new ChangedPlace(same.Key.ToString(), [.. same])),
        ];

    public static List<Row> RowsOf(IEnumerable<KeyChange> changes) =>
        [
            .. ByElement(changes)
                .Select(static change => new Row(
                    change.Kind,
                    change.Key,
                    Typed(change.OldIsNull ? "null" : change.OldValue, change.OldType, [change.NewType]),
                    Typed(change.NewIsNull ? "null" : change.NewValue, change.NewType, [change.OldType]),
                    Origin(change)
                )),
        ];

    public static void WriteRows(Screen screen, IReadOnlyList<Row> rows)
    {
        var width = Math.Min(KeyColumnMax, rows.Max(static row => (int?)Visible.Of(row.Key).Length) ?? 0);
        foreach (var row in rows)
        {
            WriteKey(screen, row.Kind, row.Key, row.OldValue, row.NewValue, width, row.Origin);
        }
    }

    public static void WriteKey(
        Screen screen,
        ChangeKind kind,
        string key,
        string? oldValue,
        string? newValue,
        int keyWidth,
        string origin = ""
    )
    {
        var (sign, style) = SignOf(kind);
        Ink name = new($"  {sign} {Visible.Of(key).PadRight(keyWidth)}  ", style);
        if (IsBlock(oldValue) || IsBlock(newValue))
        {
            screen.Line(new Ink(name.Text.TrimEnd(), style), Ink.Dim(origin));
            LineDiff.Write(screen, oldValue ?? "", newValue ?? "");
            return;
        }

        switch (kind)
        {
            case ChangeKind.Added:
                screen.Line(name, new Ink(Shown(newValue), style), Ink.Dim(origin));
                break;
            case ChangeKind.Removed:
                screen.Line(name, new Ink(Shown(oldValue), style), Ink.Dim(origin));
                break;
            default:
                screen.Line(
                    name,
                    new Ink(Shown(oldValue), Palette.Removed),
                    Ink.Dim(" → "),
                    new Ink(Shown(newValue), Palette.Added),
                    Ink.Dim(origin)
                );
                break;
        }
    }

    /// <summary>A string gets quotes where people could take it for a number or a boolean.</summary>
    /// <param name="beside">The types of the values that it is compared with.</param>
    public static string? Typed(string? text, SettingType? type, IEnumerable<SettingType?> beside) =>
        type switch
        {
            SettingType.EmptyObject => "{}",
            SettingType.EmptyList => "[]",
            SettingType.String
                when text is "true" or "false"
                    || beside.Any(static one => one is SettingType.Number or SettingType.Boolean) => $"\"{text}\"",
            _ => text,
        };

    /// <summary>"1 added, 2 changed, 1 removed".</summary>
    public static string Summary(ConfigurationDiff diff)
    {
        var parts = new List<string>();
        Count(ChangeKind.Added, "added");
        Count(ChangeKind.Changed, "changed");
        Count(ChangeKind.Removed, "removed");
        if (diff.TextOnly.Count > 0)
        {
            parts.Add($"{diff.TextOnly.Count} in text only");
        }

        return parts.Count > 0 ? string.Join(", ", parts) : "nothing changed";

        void Count(ChangeKind kind, string word)
        {
            var count = ByElement(diff.Changes).Count(change => change.Kind == kind);
            if (count > 0)
            {
                parts.Add($"{count} {word}");
            }
        }
    }

    private static IEnumerable<KeyChange> ByElement(IEnumerable<KeyChange> changes) =>
        changes.SelectMany(
            change => change.ByElement ?? [change],
            (list, row) => row with { Authors = list.Authors, Review = list.Review, ReviewState = list.ReviewState }
        );

    private static string Origin(KeyChange change) =>
        (change.Authors is { } authors ? $"  by {Visible.Author(authors)}" : "")
        + (change.Review is { } review ? $", review {review} is {change.ReviewState}" : "");

    private static (char Sign, Style Style) SignOf(ChangeKind kind) =>
        kind switch
        {
            ChangeKind.Added => ('+', Palette.Added),
            ChangeKind.Removed => ('-', Palette.Removed),
            _ => ('~', Palette.Changed),
        };

    private static bool IsBlock(string? value) => value?.TrimEnd('\n').Contains('\n', StringComparison.Ordinal) == true;

    /// <summary>An empty value is printed as two quotes, so that people see it.</summary>
    private static string Shown(string? value) => string.IsNullOrEmpty(value) ? "\"\"" : Visible.Of(value);
}
