using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>Lists the units of the drafts in one request, and divides a draft into a release and a rest.</summary>
internal sealed class DraftDivider(ConfigState state, IReadOnlyList<ReleaseTarget> targets, DraftSelection rule)
{
    private const string Field = "keys";

    private readonly ReviewHolds _holds = new(state);
    private readonly HashSet<string> _matched = [ChangeUnits.Document];

    /// <summary>Targets without keys have no patterns.</summary>
    private readonly ILookup<Scope, (ReleaseTarget Target, KeyPatterns? Keys)> _asked = targets.ToLookup(
        static one => new Scope(one.Application, one.Environment),
        static one => (one, one.Keys.Count > 0 ? KeyPatterns.From(one.Keys, Field) : null)
    );

    public List<DraftedUnit> UnitsOf(DocumentChange change)
    {
        var (path, draft) = (change.Path, change.Draft!.Record);
        var asked = _asked[new(path.Application, path.Environment)].Where(one => one.Target.Includes(path)).ToList();
        var patterns = asked.Select(static one => one.Keys).OfType<KeyPatterns>().ToList();
        if (patterns.Count == 0 && DraftParts.Only(draft) is { } only)
        {
            return [Unit(null, only)];
        }

        var partOf = DraftParts.Finder(draft);
        var units = new List<DraftedUnit>();
        foreach (var unit in ChangeUnits.Of(path, change.Before, change.After))
        {
            state.Checkpoint();
            var keys = unit.Select(static one => one.Key).Append(unit.Key).ToList();
            var matching = patterns.SelectMany(one => keys.SelectMany(one.Matching)).ToHashSet();
            _matched.UnionWith(matching);
            units.Add(
                Unit(unit.Key, partOf(unit.Key)) with
                {
                    IsAsked = patterns.Count < asked.Count || matching.Count > 0,
                    IsNamed = patterns.Exists(one => keys.Exists(one.Names)),
                }
            );
        }

        return units;

        DraftedUnit Unit(string? unit, DraftPart part) =>
            new(path, unit, part, rule.NeedsHolders ? _holds.Of(path, part) : null);
    }

    /// <summary>A misspelt key must not look like a published one. It is enough that one target has it.</summary>
    public void RequireKeysFound()
    {
        if (targets.SelectMany(static one => one.Keys).FirstOrDefault(key => !_matched.Contains(key)) is { } unknown)
        {
            throw Refusal.Of(
                ConfigErrorCode.UnknownKey,
                $"The drafts of {Refusal.Some(targets)} do not change '{ConfigNames.Shorten(unknown)}'.",
                "Name keys that 'concord config diff' shows.",
                Field
            );
        }
    }

    /// <summary>
    /// The rest keeps the whole text of the draft. It is based on the new release, so only the other units differ. If a
    /// rollout is aborted, the published units leave the draft like those of any release that is taken back.
    /// </summary>
    public DocumentChange Divide(DocumentChange change, List<DraftedUnit> taken, List<DraftedUnit> left)
    {
        var (draft, after) = (change.Draft!, change.After!);
        var units = taken.Select(static one => one.Unit!).ToHashSet(KeyText.Identity);
        var whole = draft.Record with
        {
            Format = after.Format,
            Content = after.Content,
            KeepsReferences = after.KeepsReferences is true,
            Commit = null,
        };
        return change with
        {
            After = ChangeUnits.Take(change.Path, change.Before, after, units, state.Checkpoint)
                ?? throw Refusal.Of(
                    ConfigErrorCode.CannotEdit,
                    $"These changes of {change.Path} cannot be published without the others of its draft.",
                    rule.Review is null
                        ? "Publish the whole draft (no --key, and --confirm others), or revert the other changes."
                        : "Request the review again.",
                    Field
                ),
            Draft = draft with { Record = Record(taken, left) },
            Rest = Record(left, taken) with { EditRevision = 0 },
            Units = [.. units],
        };

        DraftRecord Record(List<DraftedUnit> own, List<DraftedUnit> others) =>
            DraftParts.Of(
                state,
                whole,
                own.ConvertAll(static one => (one.Unit!, one.Part)),
                others.Select(static one => one.Part)
            );
    }
}
