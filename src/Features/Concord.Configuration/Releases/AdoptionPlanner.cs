using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <summary>
/// Plans a release that gives an application in one environment exactly these documents, such as those that another
/// region has published. Drafts stay, and their authors see the collision when they publish.
/// </summary>
internal static class AdoptionPlanner
{
    /// <exception cref="ConfigException">Nothing would change, or too much.</exception>
    public static ChangeSet Plan(
        ConfigState state,
        ReleaseTarget target,
        IReadOnlyDictionary<ConfigPath, ConfigDocument> documents,
        Actor actor
    )
    {
        var gone = state
            .Heads(target.Application, target.Environment)
            .Where(head => !head.Removed && !documents.ContainsKey(head.Path))
            .Select(head => new DocumentChange(head.Path, head.Release, state.Document(head), null));
        var changes = documents
            .Select(one => (one.Key, After: one.Value, Head: state.Head(one.Key)))
            .Select(one => new DocumentChange(
                one.Key,
                one.Head?.Release ?? 0,
                one.Head is null ? null : state.Document(one.Head),
                one.After
            ))
            .Where(static change => change.Before != change.After)
            .Concat(gone)
            .ToBoundedList(
                static change => change.Before?.Content.Length,
                "Remove some of the configurations in this region first."
            )
            .OrderBy(static change => change.Path.Text, StringComparer.Ordinal)
            .ToList();
        if (changes.Count == 0)
        {
            throw NothingToPublish.Error($"{target} has these documents already.", "No action is needed.");
        }

        if (changes.Find(static change => SecretMask.IsIn(change.Before?.Content ?? "")) is { } secret)
        {
            // Shared documents have no secrets, so services here would lose theirs.
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"{secret.Path} has secrets in this region, and the shared release would remove them. "
                    + "Move them to an application that it imports.",
                "The region takes the release when this environment has no secrets."
            );
        }

        return new(actor, ChangeKind.Adoption, changes)
        {
            TurnsFlagOff = changes.TrueForAll(one => OnlyTurnsFlagsOff(state, one)),
        };
    }

    /// <summary>A kill switch that adds an inherited flag to a document also writes its id.</summary>
    private static bool OnlyTurnsFlagsOff(ConfigState state, DocumentChange change) =>
        change.Path.Name == FlagDocuments.Name
        && FlagSet.Of(ResolvedView.Of(state, FlagSet.KeyOf(change.Path))) is var flags
        && KeyDiff
            .Of(change.Path, change.Before, change.After)
            .All(one =>
                one.Key.Split(':') is [var name, var field]
                && flags.Find(name) is not null
                && ((field, one.New) is ("enabled", "false") || (field == "id" && one.Old is null && one.New == name))
            );
}
