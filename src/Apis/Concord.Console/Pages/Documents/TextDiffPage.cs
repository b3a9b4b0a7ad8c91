using Concord.Documents.Merging;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Documents;

/// <summary>The indexes of two lines that stand side by side. Null if a side has none.</summary>
public readonly record struct LinePair(int? Old, int? New);

/// <param name="From">The release of the old text; 0 if the document is new.</param>
/// <param name="To">The release of the new text; 0 for the draft.</param>
public sealed record TextDiffModel(EnvironmentHead Head, ConfigurationId Id, long From, long To)
{
    public const int RowsPerPage = 500;

    private const int LinesAround = 3;

    public string[] Old { get; init; } = [];

    public string[] New { get; init; } = [];

    /// <summary>The old text has a value that is secret in the new one. No diff shows such a value.</summary>
    public bool HidesSecret { get; init; }

    /// <summary>The changed lines and those near them. A pair without lines stands for all that are left out.</summary>
    public IEnumerable<LinePair> Rows()
    {
        var (at, shift) = (0, 0);
        foreach (var (start, end, added) in SequenceDiff.Of(Old, New).Append(new(Old.Length, Old.Length, new([]))))
        {
            for (var first = at; at < start; at++)
            {
                var last = first > 0 || shift > 0 ? first + LinesAround : 0;
                if (at < last || (start - at <= LinesAround && end - start + added.Count > 0))
                {
                    yield return new(at, at + shift);
                }
                else if (at == last)
                {
                    yield return default;
                }
            }

            for (; at < Math.Max(end, start + added.Count); at++)
            {
                yield return new(at < end ? at : null, at < start + added.Count ? at + shift : null);
            }

            (at, shift) = (end, shift + added.Count - (end - start));
        }
    }
}

/// <summary>The text of a draft or a release beside the text that it replaces.</summary>
internal static class TextDiffPage
{
    /// <summary>The memory of a line while the texts are compared, without its characters.</summary>
    private const long LineBytes = 100;

    public static void Map(PageRoutes pages) => pages.Get("apps/{app}/{env}/documents/{name}/diff", ShowAsync);

    private static async Task ShowAsync(Visit visit)
    {
        var (id, to) = (DocumentIds.Of(visit), visit.Number("release"));
        var found = await visit.Configs.GetConfigurationAsync(
            new() { Id = id, Release = to },
            cancellationToken: visit.Aborted
        );
        var now = to == 0 && found.Draft is { } draft ? draft.Document : found.Published?.Document;

        // A publish merges a draft with later releases. So its own changes are those from its base.
        var from = to > 0 ? to - 1 : found.Draft?.BaseRelease ?? found.Published?.Release ?? 0;
        var old = from == 0 ? null : (await FindAsync(visit, id, from)).Published;
        var hidesSecret =
            old is not null
            && SecretMask.IsIn(now?.Content)
            && (await DocumentIds.ChangesAsync(visit, id, to > 0 ? from : 0, to)).Any(static one =>
                one.OldValue == SecretMask.Hidden
            );
        var model = new TextDiffModel(
            await EnvironmentHead.ReadAsync(visit, mayBeMissing: true),
            id,
            old?.Release ?? 0,
            to
        );
        await visit.ShowAsync<TextDiff>(
            hidesSecret
                ? model with
                {
                    HidesSecret = true,
                }
                : model with
                {
                    Old = Lines(old?.Document),
                    New = Lines(now),
                }
        );

        string[] Lines(Document? document)
        {
            var text = (document?.Content ?? "").Replace("\r\n", "\n", StringComparison.Ordinal);
            visit.CountWhileRendering(LineBytes * (text.AsSpan().Count('\n') + 1));
            return text.Length == 0 ? [] : (text[^1] == '\n' ? text[..^1] : text).Split('\n');
        }
    }

    private static async Task<GetConfigurationResponse> FindAsync(Visit visit, ConfigurationId id, long release)
    {
        try
        {
            return await visit.Configs.GetConfigurationAsync(
                new() { Id = id, Release = release },
                cancellationToken: visit.Aborted
            );
        }
        catch (RpcException e) when (PageProblem.Of(e).Detail?.Code == "unknown_release")
        {
            // The document did not exist yet.
            return new();
        }
    }
}
