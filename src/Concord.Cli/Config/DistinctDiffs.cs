using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>A configuration or a view, with the keys that change in it.</summary>
/// <param name="Note">It follows the name, such as "new".</param>
internal sealed record ChangedPlace(string Name, IReadOnlyList<KeyChange> Changes, string Note = "")
{
    /// <summary>Only for a view whose instances were counted.</summary>
    public int? Instances { get; init; }
}

/// <summary>Prints each distinct diff once, below the places that get it.</summary>
internal static class DistinctDiffs
{
    /// <summary>Up to this many places get a line each.</summary>
    private const int NamesMax = 3;

    private static readonly EqualityComparer<Diff> SameDiff = EqualityComparer<Diff>.Create(
        static (one, other) => one!.Note == other!.Note && one.Rows.SequenceEqual(other.Rows),
        static one => HashCode.Combine(one.Note, one.Rows.Count, one.Rows.FirstOrDefault())
    );

    /// <summary>Names all configurations, because people approve and publish what is written into each.</summary>
    public static void WriteConfigurations(Screen screen, IEnumerable<ChangedPlace> places, string indent = "") =>
        Write(screen, places, indent, same =>
        {
            screen.Line(Heading($"{same.Count} configurations", indent), NoteOf(same[0]));
            foreach (var names in same.Select(static one => one.Name).Chunk(NamesMax))
            {
                screen.Line(Ink.Dim(indent + string.Join("  ", names)));
            }
        });

    /// <summary>
    /// Names the views with the most instances, and counts the others. Only the impact has the number of instances,
    /// because a process may follow several views.
    /// </summary>
    public static void WriteViews(Screen screen, IEnumerable<ChangedPlace> places) => Write(screen, places, "", same =>
        {
            var names = same.OrderByDescending(static one => one.Instances)
                .Take(NamesMax)
                .Select(static one => one.Name);
            screen.Line(Ink.Strong($"{string.Join(", ", names)} and {same.Count - NamesMax} more"));
        });

    private static void Write(
        Screen screen,
        IEnumerable<ChangedPlace> places,
        string indent,
        Action<List<ChangedPlace>> nameMany
    )
    {
        foreach (var same in places.GroupBy(static one => new Diff(one.Note, ChangeList.RowsOf(one.Changes)), SameDiff))
        {
            if (same.Count() > NamesMax)
            {
                nameMany([.. same]);
            }
            else
            {
                foreach (var one in same)
                {
                    screen.Line(Heading(one.Name, indent), NoteOf(one), InstancesOf(one.Instances));
                }
            }

            ChangeList.WriteRows(screen, same.Key.Rows);
        }
    }

    /// <summary>An indented list is below a heading of its own.</summary>
    private static Ink Heading(string text, string indent) =>
        indent.Length == 0 ? Ink.Strong(text) : Ink.Dim(indent + text);

    private static Ink NoteOf(ChangedPlace place) => Ink.Dim(place.Note.Length == 0 ? "" : $"  {place.Note}");

    private static Ink InstancesOf(int? count) =>
        Ink.Dim(count is null ? "" : $"  {count} instance{(count == 1 ? "" : "s")}");

    private sealed record Diff(string Note, List<ChangeList.Row> Rows);
}
