using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>A drafted change that a release can take or leave.</summary>
/// <param name="Unit">
/// See <see cref="ChangeUnits"/>. Null for all of a draft that has one part.
/// </param>
/// <param name="Holder">See <see cref="ReviewHolds"/>.</param>
internal sealed record DraftedUnit(ConfigPath Path, string? Unit, DraftPart Part, ReviewRecord? Holder)
{
    /// <summary>The request includes it, by its target or by a group or a wildcard.</summary>
    public bool IsAsked { get; init; } = true;

    /// <summary>The request has named exactly this key, so it does not come along by accident.</summary>
    public bool IsNamed { get; init; }

    /// <summary>Names some of the units. It hides those whose drafts the actor may not read.</summary>
    public static string Names(ChangeContext context, IEnumerable<DraftedUnit> units) =>
        units.Where(one => context.Before.Rights.MayReadDraft(one.Path)).Select(NameOf).ToList() is [_, ..] names
            ? Refusal.Some(names)
            : "a draft";

    /// <summary>As <see cref="Names"/>, with the other people who have drafted them.</summary>
    public static string WithAuthors(ChangeContext context, IReadOnlyList<DraftedUnit> units)
    {
        var rights = context.Before.Rights;
        var authors = units.Where(one => rights.MayReadDraft(one.Path)).SelectMany(static one => one.Part.Authors);
        var others = People.Others(rights, authors.Distinct(), context.Change.Actor.Author);
        return Names(context, units) + (others.Count > 0 ? $", by {Refusal.Some(others)}" : "");
    }

    /// <summary>The actor alone has written it, or has named it.</summary>
    public bool BelongsTo(Actor actor, ConfigRights rights) =>
        IsNamed || Part.Authors.All(author => People.AreSame(rights, author, actor.Author));

    /// <summary>Leaving it out would take only a part of what the actor has written or requested.</summary>
    public bool Concerns(Actor actor, ConfigRights rights) =>
        IsNamed
        || Part.Authors.Any(author => People.AreSame(rights, author, actor.Author))
        || (Holder is { } review && People.AreSame(rights, review.Timeline[0].Actor.Author, actor.Author));

    private static string NameOf(DraftedUnit one) =>
        one.Unit is null or ChangeUnits.Document
            ? $"the draft of {one.Path}"
            : $"'{ConfigNames.Shorten(one.Unit)}' of {one.Path}";
}

/// <summary>The rule for which of the drafted changes of its targets a release or a review takes.</summary>
internal sealed record DraftSelection
{
    /// <summary>
    /// Takes the actor's changes that no review holds. Only if there are none, it means what a review holds or what
    /// others have drafted. Policies then decide whether that may be published.
    /// </summary>
    public static DraftSelection For(ReleaseRequest request) =>
        new() { TakesOthers = request.OwnOnly || request.Confirmed.Has(Protocol.V1.Harms.Others) };

    /// <summary>Does not prefer the actor's own changes.</summary>
    public bool TakesOthers { get; init; }

    /// <summary>Takes exactly the change of this review.</summary>
    public ReviewRecord? Review { get; init; }

    /// <summary>Also takes the actor's own reviews, to replace them. A scheduled one stays apart.</summary>
    public bool JoinsOwnReviews { get; init; }

    public bool IgnoresReviews { get; init; }

    /// <summary>Looking for holders reads all open reviews, and lists of reviews plan many changes.</summary>
    public bool NeedsHolders => Review is null;

    public List<DraftedUnit> Take(
        ConfigState state,
        IReadOnlyList<ReleaseTarget> targets,
        List<DraftedUnit> units,
        Actor actor
    )
    {
        if (Review is { } review)
        {
            return units.FindAll(one => !review.HasKeys || one.Part.Review == review.Number);
        }

        var asked = units.FindAll(static one => one.IsAsked);
        if (!TakesOthers && !IgnoresReviews)
        {
            asked = WithoutOthers(asked, targets, one => one.Concerns(actor, state.Rights));
        }

        var joined = asked
            .Where(one => JoinsOwnReviews && one.Holder is { Schedule: null } holder && IsOwn(holder, one.Part))
            .Select(static one => one.Holder!.Number)
            .ToHashSet();

        // Several documents of an environment may have the key. Its name then means the change that is held least.
        var holds = asked
            .Where(static one => one.Unit is not null)
            .ToLookup(static one => one.Unit!, HoldOn, KeyText.Identity);
        Predicate<DraftedUnit>[] choices =
        [
            one =>
                IgnoresReviews
                || (one.IsNamed && HoldOn(one) == holds[one.Unit!].Min())
                || one.Holder is null
                || joined.Contains(one.Holder.Number),
            static one => one.Holder is { IsOpen: true, Schedule: null },
        ];
        return choices.Select(asked.FindAll).FirstOrDefault(static taken => taken.Count > 0, asked);

        static int HoldOn(DraftedUnit one) =>
            one.Holder switch
            {
                null => 0,
                { IsOpen: true, Schedule: null } => 1,
                _ => 2,
            };

        bool IsOwn(ReviewRecord holder, DraftPart part) =>
            part
                .Authors.Append(holder.Timeline[0].Actor.Author)
                .Any(author => People.AreSame(state.Rights, author, actor.Author));
    }

    /// <summary>
    /// A target that has only the changes of others keeps them, and needs a confirmation. Leaving it out would report
    /// success for a target that is not published.
    /// </summary>
    private static List<DraftedUnit> WithoutOthers(
        List<DraftedUnit> asked,
        IReadOnlyList<ReleaseTarget> targets,
        Func<DraftedUnit, bool> isOwn
    )
    {
        var ownPaths = asked
            .Where(isOwn)
            .Select(static one => one.Path)
            .ToLookup(static path => new Scope(path.Application, path.Environment));
        var foreign = targets
            .Where(target => !ownPaths[new(target.Application, target.Environment)].Any(target.Includes))
            .ToList();
        return asked.FindAll(one => isOwn(one) || foreign.Exists(target => target.Includes(one.Path)));
    }
}

/// <param name="LeftOut">The changes that the request includes, but that a review holds or others have drafted.</param>
/// <param name="OfOthers">The taken changes that need a confirmation.</param>
internal sealed record SelectedDrafts(
    DraftSelection Rule,
    IReadOnlyList<DraftedUnit> Taken,
    IReadOnlyList<DraftedUnit> LeftOut,
    IReadOnlyList<DraftedUnit> OfOthers
);
