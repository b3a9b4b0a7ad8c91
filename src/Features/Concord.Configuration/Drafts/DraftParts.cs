using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Drafts;

/// <summary>Keeps track of the authors and the review of each changed key in a draft.</summary>
internal static class DraftParts
{
    /// <summary>The part that has all changes. Null if there are several. Nothing has to be parsed for it.</summary>
    public static DraftPart? Only(DraftRecord draft) =>
        draft.Parts switch
        {
            null => new(draft.Authors),
            [{ Units: null } only] => only,
            _ => null,
        };

    /// <summary>Gives the part of a unit.</summary>
    public static Func<string, DraftPart> Finder(DraftRecord draft)
    {
        var listed = (draft.Parts ?? [])
            .SelectMany(static part => part.Units ?? [], static (part, unit) => (part, unit))
            .ToLookup(static one => one.unit, static one => one.part, KeyText.Identity);
        var rest = draft.Parts?.FirstOrDefault(static part => part.Units is null) ?? new(draft.Authors);
        return unit => listed[unit].FirstOrDefault(rest);
    }

    /// <summary>Compares the draft with the release that it was begun on.</summary>
    public static ILookup<string, ValueChange> Changes(ConfigState state, ConfigPath path, DraftRecord draft) =>
        ChangeUnits.Of(path, BaseOf(state, path, draft), draft.Document);

    public static ConfigDocument? BaseOf(ConfigState state, ConfigPath path, DraftRecord draft) =>
        StoredTexts.Find(state, path, draft.BaseRelease) is null ? null : state.Document(path, draft.BaseRelease);

    /// <summary>
    /// The next version of a draft with its parts. A new value ends a rejection, and a value by somebody else takes
    /// the key out of its review. Both need that nothing of another person's change is left in the unit.
    /// </summary>
    /// <param name="named">Keys that the writer has set. They have written them also if the value was drafted.</param>
    public static DraftRecord AfterEdit(
        ConfigState state,
        ConfigPath path,
        DraftRecord next,
        IEnumerable<string>? named = null
    )
    {
        next = next with { Parts = null, EditRevision = 0 };
        if (state.Draft(path)?.Record is not { } previous || (previous.Parts is null && IsOwn(previous.Authors)))
        {
            return next;
        }

        var (before, partOf) = (Changes(state, path, previous), Finder(previous));
        var (fresh, set) = (new DraftPart([next.Author]), (named ?? []).ToHashSet(KeyText.Identity));
        return With(next, Changes(state, path, next).Select(unit => (unit.Key, Next(unit))));

        DraftPart Next(IGrouping<string, ValueChange> unit)
        {
            var (part, old) = (partOf(unit.Key), before[unit.Key].Select(static one => (one.Key, one.New)).ToHashSet());
            var kept = unit.Count(one => old.Contains((one.Key, one.New)));

            // A deletion or another format changes the keys of a review, so it belongs to the same review.
            var isOfAllKeys = unit.Key == ChangeUnits.Document && Only(previous) is not null && IsOwn(part.Authors);
            var isRepeated = unit.Any(one => set.Contains(one.Key)) && !IsOwn(part.Authors);
            return old.Count == 0 && !isOfAllKeys ? fresh
                : kept == old.Count && kept == unit.Count() && !isRepeated ? part
                : IsOwn(part.Authors) ? (part.IsRejected ? fresh : fresh with { Review = part.Review })
                : kept == 0 ? fresh
                : part with
                {
                    Authors =
                    [
                        next.Author,
                        .. People.Others(state.Rights, part.Authors, next.Author).Take(ConfigLimits.EarlierAuthors),
                    ],
                };
        }

        bool IsOwn(IEnumerable<string> authors) => People.Others(state.Rights, authors, next.Author).Count == 0;
    }

    /// <summary>The largest part lists no units, so that a large new document is not stored twice.</summary>
    public static DraftRecord With(DraftRecord draft, IEnumerable<(string Unit, DraftPart Part)> units)
    {
        var parts = units
            .GroupBy(static one => (string.Join('\n', one.Part.Authors), one.Part.Review, one.Part.IsRejected))
            .OrderByDescending(static group => group.Count())
            .Select(
                static (group, at) =>
                    group.First().Part with
                    {
                        Units = at == 0 ? null : [.. group.Select(static one => one.Unit)],
                    }
            )
            .ToList();
        var saysNothing = parts is [] || (parts is [{ Review: 0 } only] && only.Authors.SequenceEqual(draft.Authors));
        return draft with { Parts = saysNothing ? null : parts };
    }

    /// <summary>
    /// The record of some units. It drops only the authors who are known for the other units. Somebody whose value was
    /// replaced stays, because the new one may build on it.
    /// </summary>
    public static DraftRecord Of(
        ConfigState state,
        DraftRecord draft,
        IReadOnlyList<(string Unit, DraftPart Part)> units,
        IEnumerable<DraftPart> others
    )
    {
        var foreign = others.SelectMany(static part => part.Authors).Distinct().ToList();
        var authors = units
            .SelectMany(static one => one.Part.Authors)
            .Concat(draft.Authors.Where(author => !foreign.Exists(one => People.AreSame(state.Rights, one, author))))
            .Distinct()
            .ToList();
        return With(draft with { Author = authors[0], Others = authors.Count > 1 ? authors[1..] : null }, units);
    }
}
