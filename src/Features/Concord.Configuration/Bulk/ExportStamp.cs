using System.Globalization;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>
/// What an export has seen of an application: <c>RELEASE-TIME-SCHEMATIME[/ENV,…]</c>. It has the time of the release,
/// because the same number means something else in another cluster.
/// </summary>
/// <param name="Environments">Null if the exporter could read all.</param>
internal readonly record struct ExportStamp(long Release, long SchemaTime, string[]? Environments)
{
    /// <param name="heads">All of the application, also hidden ones.</param>
    public static string Of(ConfigState state, List<PublishedHead> heads, StoredSchema? schema)
    {
        var seen = heads
            .GroupBy(static head => head.Path.Environment)
            .Where(environment => environment.All(head => state.Rights.MayRead(head.Path)))
            .SelectMany(static environment => environment)
            .ToList();

        // An export lacks a release that is being rolled out.
        var staged = seen.Min(head => state.StagedIn(new(head.Path.Application, head.Path.Environment))?.Release)
            ?? long.MaxValue;
        var release = seen.Select(static head => head.Release).Where(one => one < staged).DefaultIfEmpty().Max();
        return $"{release}-{TimeOf(state, release) ?? 0}-{schema?.TimeUnixMs ?? 0}"
            + (
                seen.Count == heads.Count
                    ? ""
                    : "/" + string.Join(',', seen.Select(static head => head.Path.Environment).Distinct())
            );
    }

    /// <summary>The stamp of one document.</summary>
    public static string Of(ConfigState state, long release) => $"{release}-{TimeOf(state, release) ?? 0}-0";

    /// <summary>A stamp that this cluster cannot confirm has seen nothing.</summary>
    public static ExportStamp Read(ConfigState state, string text) =>
        text.Split('/', 2) is var parts
        && Array.ConvertAll(parts[0].Split('-', 4), Number) is [var release, var time, var schemaTime]
            ? new(TimeOf(state, release) == time ? release : 0, schemaTime, parts.ElementAtOrDefault(1)?.Split(','))
            : default;

    public long ReleaseOf(ConfigPath path) => Environments?.Contains(path.Environment) == false ? 0 : Release;

    private static long? TimeOf(ConfigState state, long release) => state.Release(release)?.Record.TimeUnixMs;

    private static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
