using System.Globalization;
using System.Text;
using Concord.Configuration.Storage;
using Concord.Mvcc;

namespace Concord.Configuration.Releases;

/// <summary>Turns an accepted change into its transaction. The layout is in <see cref="ConfigKeys"/>.</summary>
public static class ReleaseEncoder
{
    /// <summary>Every list of releases decodes the whole record, so it has the keys of small changes only.</summary>
    private const int KeyCharactersMax = 2_000;

    /// <param name="withKeys">False where the release must not fail because its documents cannot be compared.</param>
    public static TransactionOperation Encode(ChangeContext context, bool withKeys = false) =>
        new([.. Comparisons(context), .. context.Comparisons], [.. Writes(context, withKeys), .. context.Writes], []);

    /// <summary>Further writes that turn the replaced texts into deltas.</summary>
    public static IEnumerable<Operation> Deltas(ChangeContext context) =>
        context
            .Change.Documents.Where(static one => one.StoresText)
            .Select(one => StoredTexts.PackPrevious(context.Before, one.Path, context.Number, one.After!))
            .OfType<Operation>();

    /// <summary>
    /// Every release writes the counter, so its revision stands for each head, document and import that was read.
    /// Drafts can change between releases.
    /// </summary>
    private static IEnumerable<Comparison> Comparisons(ChangeContext context) =>
        context
            .Change.Documents.Select(static document => document.Draft)
            .OfType<StoredDraft>()
            .Concat(context.Change.UnchangedDrafts)
            .Select(static draft => Unchanged.Key(ConfigKeys.Draft(draft.Path), draft.Revision))
            .Prepend(Unchanged.History(context.Before))
            .Prepend(Unchanged.Key(ConfigKeys.Counter, context.Before.LastRelease().Revision));

    private static IEnumerable<Operation> Writes(ChangeContext context, bool withKeys)
    {
        var (change, number) = (context.Change, context.Number);
        yield return new PutOperation(
            ConfigKeys.Counter,
            Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture))
        );
        yield return new PutOperation(ConfigKeys.Release(number), Records.Encode(Record(context, withKeys)));
        foreach (var document in change.Documents)
        {
            var head = new ConfigHead(number, document.After?.Format ?? default, document.After is null);
            yield return new PutOperation(ConfigKeys.Content(document.Path, number), Content(document).Encode());

            // The heads of a rollout move when it is completed.
            if (context.Request.Rollout is null)
            {
                yield return new PutOperation(ConfigKeys.Head(document.Path), Records.Encode(head));
            }

            if (document.Draft is { } draft)
            {
                yield return document.Rest is { } rest
                    ? new PutOperation(ConfigKeys.Draft(draft.Path), Records.Encode(rest with { BaseRelease = number }))
                    : Delete(draft);
            }

            if (document.Draft?.Record is { Commit: not null } applied && applied.Document == document.After)
            {
                yield return AppliedVersions.Put(document.Path.Text, number);
            }
        }

        foreach (var path in change.Paths.DistinctBy(static path => (path.Application, path.Environment)))
        {
            yield return new PutOperation(ConfigKeys.History(path.Application, path.Environment, number), default);
        }

        foreach (var draft in change.UnchangedDrafts)
        {
            yield return Delete(draft);
        }
    }

    internal static ReleaseRecord Record(ChangeContext context, bool withKeys = false)
    {
        var keys = withKeys ? ChangedKeys(context) : null;
        var change = context.Change;
        var shared = context.Others.Select(static other => other.Path).ToHashSet();
        var items = change.Documents.Select(one => new ReleaseItem(
            one.Path.Text,
            one.After?.Format ?? default,
            one.After is null,
            one.PreviousRelease
        )
        {
            DraftedBy =
                one.Draft?.Record is { } draft && shared.Contains(one.Path)
                    ? [draft.Author, .. draft.Others ?? []]
                    : one.DraftedBy,
            Keys = keys?[one.Path.Text].ToList(),
        });
        return new(
            context.Number,
            change.Actor.Author,
            context.Time.ToUnixTimeMilliseconds(),
            context.Request.Message,
            change.RollbackTo,
            [.. items]
        )
        {
            LimitsViews = true,
            Reverts = change.Reverts,
            Aborts = change.Aborts,
            Clearance = context.Clearance,
            Commit = change
                .Documents.Select(static one => one.Draft?.Record)
                .Where(static draft => draft?.Commit is { Length: > 0 })
                .MaxBy(static draft => draft!.TimeUnixMs)
                ?.Commit,
        };
    }

    /// <summary>As the feed shows them, by the text of their path. Null if they are many.</summary>
    private static ILookup<string, string>? ChangedKeys(ChangeContext context)
    {
        var changes = context.Differences.SelectMany(static one => one.ByElement?.Changes ?? [one]);
        return changes.Sum(static one => 3L + one.Key.Length) > KeyCharactersMax
            ? null
            : changes.ToLookup(static one => one.Path.Text, static one => one.Key);
    }

    private static ReleaseContent Content(DocumentChange document) =>
        document.After is null ? new ReleaseContent.Removed()
        : document.RestoredFrom is { } release ? new ReleaseContent.Reference(release)
        : new ReleaseContent.Written(document.After);

    private static DeleteOperation Delete(StoredDraft draft) => new(KeyRange.Single(ConfigKeys.Draft(draft.Path)));
}
