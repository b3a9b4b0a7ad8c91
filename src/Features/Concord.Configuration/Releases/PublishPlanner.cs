using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Plans a release of drafts.</summary>
internal static class PublishPlanner
{
    /// <exception cref="ConfigException">The drafts cannot become a release; the error says why and what to
    /// do.</exception>
    public static ChangeSet Plan(
        ConfigState state,
        IReadOnlyList<ReleaseTarget> targets,
        Actor actor,
        DraftSelection rule
    )
    {
        TargetCheck.Require(targets, state);

        // A review may have no key in one of its targets, and others may have published the draft there.
        var drafts = targets
            .Where(target => rule.Review is not { HasKeys: true } || state.DraftPaths(target).Any())
            .DefaultIfEmpty(targets[0])
            .SelectMany(target => DraftsOf(state, target))
            .DistinctBy(static draft => draft.Path)
            .ToBoundedList(static draft => draft.Characters)
            .OrderBy(static draft => draft.Path.Text, StringComparer.Ordinal)
            .ToList();

        // A draft that changes nothing is removed with the release, but only if the user may publish it.
        drafts.RemoveAll(draft => !state.Rights.MayPublish(draft.Path) && IsUnchanged(state, draft));

        // The pipeline checks this too, but the errors below would already name hidden drafts.
        state.Rights.RequirePublish(drafts.Select(static draft => draft.Path), targets);
        CheckCount(drafts.Count);
        var changes = new List<DocumentChange>();
        var unchanged = new List<StoredDraft>();
        var collisions = new Dictionary<ConfigPath, ConfigException>();

        // A short draft, or one that removes, may replace a long document.
        var replaced = drafts
            .Select(draft => (Draft: draft, Head: state.Head(draft.Path)))
            .Select(one => (one.Draft, one.Head, Before: one.Head is null ? null : state.Document(one.Head)))
            .ToBoundedList(static one => one.Before?.Content.Length);
        foreach (var (draft, head, before) in replaced)
        {
            // A collision matters only if the release takes something of that draft.
            var rebased = DraftRebase.Of(state, draft);
            var after = rebased.Collisions.Count == 0 ? rebased.Document : draft.Record.Document;
            if (rebased.Collisions.Count > 0)
            {
                collisions[draft.Path] = Collision(state, draft, head, rebased);
            }

            if (before == after)
            {
                unchanged.Add(draft);
                continue;
            }

            changes.Add(new(draft.Path, head?.Release ?? 0, before, after) { Draft = draft });
        }

        if (changes.Count == 0)
        {
            throw NothingToPublish.Error(
                $"The drafts of {Refusal.Some(targets)} equal what is published.",
                "Change something, or discard the drafts."
            );
        }

        var divider = new DraftDivider(state, targets, rule);
        var units = changes.SelectMany(divider.UnitsOf).ToList();
        divider.RequireKeysFound();
        var taken = rule.Take(state, targets, units, actor);
        var left = units.Except(taken).ToList();
        if (taken.Count == 0)
        {
            throw Refusal.Of(
                ConfigErrorCode.NothingToPublish,
                "The selected changes are no longer drafted.",
                "See what is drafted: 'concord config diff'.",
                "plan"
            );
        }

        var (takenOf, leftOf) = (taken.ToLookup(static one => one.Path), left.ToLookup(static one => one.Path));
        var documents = changes
            .Where(one => takenOf.Contains(one.Path))
            .Select(one =>
                collisions.TryGetValue(one.Path, out var collision) ? throw collision
                : leftOf.Contains(one.Path) ? divider.Divide(one, [.. takenOf[one.Path]], [.. leftOf[one.Path]])
                : one
            );

        // A merge or a division may have begun with the published text, but its result is a new one.
        documents = documents.Select(static one =>
            one.WithRules(areOld: one.Draft!.Record.Document is { HasOldRules: true } old && old == one.After)
        );
        return new(actor, ChangeKind.Publish, [.. documents])
        {
            UnchangedDrafts = unchanged,
            Selected = new(
                rule,
                taken,
                left.FindAll(static one => one.IsAsked),
                taken.FindAll(one => rule.Review is null && !one.BelongsTo(actor, state.Rights))
            ),
        };
    }

    private static bool IsUnchanged(ConfigState state, StoredDraft draft) =>
        (state.Head(draft.Path) is { } head ? state.Document(head) : null) == draft.Record.Document;

    private static List<StoredDraft> DraftsOf(ConfigState state, ReleaseTarget target)
    {
        var drafts = state.Drafts(target).ToBoundedList(static draft => draft.Characters);
        if (drafts.Count > 0)
        {
            return drafts;
        }

        throw target.Path is { } path && state.Head(path) is null
            ? Existence.UnknownConfiguration(state, path, "targets")
            : NothingToPublish.Error(
                $"{target} has no draft.",
                $"Edit it first, such as 'concord config put {target} KEY=VALUE'."
            );
    }

    private static ConfigException Collision(
        ConfigState state,
        StoredDraft draft,
        PublishedHead? head,
        DocumentMerge.Result rebased
    )
    {
        var actual = head?.Release ?? 0;
        var mayRead = state.Rights.MayReadDraft(draft.Path) && state.Rights.MayRead(draft.Path);
        var by = state.Rights.MayReadDraft(draft.Path) ? $" by {draft.Record.Author}" : "";
        var sides = mayRead ? $" They collide: {string.Join("; ", rebased.Collisions.Take(5))}." : "";
        return new(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"The draft of {draft.Path}{by} is based on release {draft.Record.BaseRelease}, "
                    + $"but release {actual}{state.ByWhom(actual)} is published.{sides}",
                "targets",
                $"Compare the two with 'concord config diff {draft.Path}'. Then put the document that you want "
                    + $"('concord config put {draft.Path} --file FILE'), "
                    + $"or start again after 'concord config discard {draft.Path}'."
            )
            {
                ExpectedRelease = draft.Record.BaseRelease,
                ActualRelease = actual,
                Path = draft.Path,
                Collisions = mayRead ? rebased.Collisions : [],
            }
        );
    }

    internal static void CheckCount(int documents)
    {
        if (documents > ConfigLimits.TargetsPerRelease)
        {
            throw Refusal.Of(
                ConfigErrorCode.TooLarge,
                $"{documents} configurations; one release can have at most {ConfigLimits.TargetsPerRelease}.",
                "Publish in several releases: name fewer targets.",
                "targets"
            );
        }
    }
}
