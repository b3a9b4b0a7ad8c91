using System.Globalization;

namespace Concord.Connectors;

/// <summary>
/// The settings of one view, as another store has them or should have them. All of them belong to one release.
/// </summary>
/// <param name="Revision">The revision of the release in Concord's store; 0 for settings that Concord did not
/// write.</param>
/// <param name="Source">The cluster that wrote them, with the application and environment; empty if Concord did not
/// write them.</param>
/// <param name="Values">Names and texts, in the form that services of that store expect.</param>
public sealed record MirroredSettings(long Revision, string Source, IReadOnlyDictionary<string, string> Values)
{
    /// <summary>A marker has only a few names. Other programs can write any amount in its place.</summary>
    private const int MarkCharactersMax = 4096;

    /// <summary>A marker that is stored with the settings and names their release.</summary>
    internal string Mark => string.Create(CultureInfo.InvariantCulture, $"{Revision} {Source}");

    /// <param name="mark">
    /// The marker from the store. Any other text means that Concord did not write the settings.
    /// </param>
    internal static MirroredSettings Of(string mark, IReadOnlyDictionary<string, string> values) =>
        mark.Length <= MarkCharactersMax
        && mark.Split(' ') is [var number, var source]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? new(revision, source, values)
            : new(0, "", values);

    /// <summary>Whether services would read the same values from both.</summary>
    public bool HasValuesOf(MirroredSettings other) =>
        Values.Count == other.Values.Count
        && Values.All(pair => other.Values.TryGetValue(pair.Key, out var value) && value == pair.Value);
}
