using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>Finds the harms that lie in how documents are read. They need no look at the fleet.</summary>
public static class DocumentHarms
{
    /// <summary>
    /// The documents from before 0.6 that the new rules would read differently or refuse, each with one reason.
    /// </summary>
    public static Task<List<string>> ListStoredAsync(ConfigStore store, int limit, CancellationToken cancellation) =>
        store.ReadAsync(
            state => state.AllHeads().SelectMany(head => OfStored(state, head)).Take(limit).ToList(),
            cancellation
        );

    /// <summary>An undo or a region takes texts that were published before, and a flag is one value.</summary>
    internal static List<(Harm Harm, ImpactLine Line)> Of(ChangeContext context)
    {
        if (context.Change is not { Kind: ChangeKind.Publish, EditsFlag: false, TurnsFlagOff: false })
        {
            return [];
        }

        // A migration publishes its names together with their documents.
        var isForeign = context.Change.Paths.Any(NameList.IsList);
        var documents = context.Change.Documents;
        return
        [
            .. documents.SelectMany(
                change => Readable(() => AsWritten.New(context.Baseline, context.After, change.Path, isForeign)),
                (change, one) => Describe(Harms.AsWritten, change.Path, one)
            ),
            .. documents.SelectMany(
                change => Readable(() => Rereading.ByNewRules(context, change)),
                (change, one) => Describe(Harms.Reread, change.Path, one)
            ),
            .. Readable(() => Rereading.ByLowerLayers(context))
                .Select(one => Describe(Harms.Reread, one.Path, one.Found)),
        ];

        (Harm, ImpactLine) Describe(string word, ConfigPath path, Misreading one) =>
            (
                new(word, $"{path} {(word == Harms.AsWritten ? one.Problem : "")}"),
                context.Visibility.MaySee(path)
                    ? new(word, true, AsWritten.Text(path, one), one.Remedy)
                    : new(word, true, "This changes what services get from a document that you may not read.")
            );
    }

    private static IEnumerable<string> OfStored(ConfigState state, PublishedHead head) =>
        state.Rights.MayRead(head.Path) && state.Document(head) is { HasOldRules: true } document
            ? Readable(() =>
                    Rereading
                        .ByNewRules(state, head.Path, document, static _ => true)
                        .Concat(AsWritten.In(state, head.Path))
                        .Take(1)
                )
                .Select(one => AsWritten.Text(head.Path, one))
            : [];

    /// <summary>A stored text that this server cannot read must not fail the release that replaces it.</summary>
    private static List<T> Readable<T>(Func<IEnumerable<T>> find)
    {
        try
        {
            return [.. find()];
        }
        catch (Exception e)
            when (e
                    is InvalidDataException
                        or ConfigException { Error.Code: ConfigErrorCode.MalformedDocument or ConfigErrorCode.TooLarge }
            )
        {
            return [];
        }
    }
}
