using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>The people who have edited a draft. Whoever publishes it is told their names.</summary>
internal static class DraftAuthors
{
    /// <summary>Each author of the draft once, except <paramref name="self"/>.</summary>
    public static IReadOnlyList<string> Others(ConfigState state, StoredDraft draft, string self) =>
        People.Others(state.Rights, draft.Record.Authors, self);

    /// <summary>The changed units that only <paramref name="self"/> has drafted, and the others.</summary>
    public static (List<string> Own, List<string> Foreign) UnitsOf(ConfigState state, StoredDraft draft, string self)
    {
        var partOf = DraftParts.Finder(draft.Record);
        var isOwn = DraftParts
            .Changes(state, draft.Path, draft.Record)
            .Select(static unit => unit.Key)
            .ToLookup(unit => People.Others(state.Rights, partOf(unit).Authors, self).Count == 0);
        return ([.. isOwn[true]], [.. isOwn[false]]);
    }

    /// <summary>
    /// The earlier authors that the next version of the draft names. They stay unless it is certain that nothing of
    /// their work is left. No comparison of keys or lines can tell that, because a new value may build on theirs.
    /// The most recent ones come first, and the oldest are dropped from a very long list.
    /// </summary>
    /// <param name="written">The next version. Null withdraws the configuration.</param>
    public static IReadOnlyList<string> Remaining(
        ConfigState state,
        StoredDraft draft,
        ConfigDocument? written,
        string writer
    )
    {
        var drafted = draft.Record.Document;
        if (!state.Rights.MayReadDraft(draft.Path) || (drafted is null) != (written is null))
        {
            return [];
        }

        // A missing name must not tell a writer that a draft equals a release that is hidden from them.
        if (state.Rights.MayRead(draft.Path) && state.Head(draft.Path) is { } head)
        {
            var published = state.Document(head);
            if (drafted == published || written == published)
            {
                return [];
            }
        }

        return [.. Others(state, draft, writer).Take(ConfigLimits.EarlierAuthors)];
    }
}
