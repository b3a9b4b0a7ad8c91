using System.Globalization;
using Concord.Configuration.Storage;

namespace Concord.Configuration.Bulk;

/// <summary>
/// The versions of an application that an export has seen. Its text also has the time of the release, because the same
/// number means something else in another cluster.
/// </summary>
internal readonly record struct ExportStamp(long Release, long SchemaTime)
{
    public static string Of(ConfigState state, IReadOnlyList<PublishedHead> heads, StoredSchema? schema)
    {
        // An export lacks a release that is being rolled out.
        var staged = heads.Min(head => state.StagedIn(new(head.Path.Application, head.Path.Environment))?.Release)
            ?? long.MaxValue;
        var release = heads.Select(static head => head.Release).Where(one => one < staged).DefaultIfEmpty().Max();
        return $"{release}-{TimeOf(state, release) ?? 0}-{schema?.TimeUnixMs ?? 0}";
    }

    /// <summary>A stamp that this cluster cannot confirm has seen nothing.</summary>
    public static ExportStamp Read(ConfigState state, string text) =>
        Array.ConvertAll(text.Split('-', 4), Number) is [var release, var time, var schemaTime]
            ? new(TimeOf(state, release) == time ? release : 0, schemaTime)
            : default;

    private static long? TimeOf(ConfigState state, long release) => state.Release(release)?.Record.TimeUnixMs;

    private static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
