using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Bulk;

/// <summary>The new and rotated secrets of a draft. No file can have them, so an apply never discards them.</summary>
internal sealed class DraftedSecrets(ConfigState state, StoredDraft draft, DocumentChange change)
{
    private readonly HashSet<string> _published = [.. SecretMask.AllIn(change.Before?.Content ?? "")];

    private ConfigDocument? Drafted => field ??= Drift.Drafted(state, draft);

    private ILookup<bool, IGrouping<string, ValueChange>> ByHasSecret =>
        field ??= ChangeUnits.Of(change.Path, change.Before, Drafted).ToLookup(unit => unit.Any(IsNewSecret));

    public bool Exist => SecretMask.IsIn(draft.Record.Content) && ByHasSecret.Contains(true);

    public static ConfigError Waiting(ConfigPath path) =>
        Refusal
            .Of(
                ConfigErrorCode.Conflict,
                $"The draft of {path} has an unpublished secret, which this would discard.",
                "Publish or discard that draft first, and apply again."
            )
            .Error;

    /// <summary>
    /// The draft after the change is released: only the secrets, with their authors and reviews. Null if the change
    /// touches one of them, or leaves no place for it.
    /// </summary>
    public DraftRecord? Rest()
    {
        var units = ByHasSecret[true].Select(static unit => unit.Key).ToHashSet(KeyText.Identity);
        if (
            change.After is null
            || ChangeUnits.Take(change.Path, change.After, Drafted!, units, state.Checkpoint) is not { } rest
            || !ChangeUnits
                .Of(change.Path, change.After, rest)
                .SelectMany(static unit => unit)
                .ToHashSet()
                .SetEquals(ByHasSecret[true].SelectMany(static unit => unit))
        )
        {
            return null;
        }

        var partOf = DraftParts.Finder(draft.Record);
        return DraftParts.Of(
            state,
            draft.Record with
            {
                Format = rest.Format,
                Content = rest.Content,
                KeepsReferences = rest.KeepsReferences is true,
                HasOldRules = false,
                EditRevision = 0,
            },
            [.. units.Select(unit => (unit, partOf(unit)))],
            ByHasSecret[false].Select(unit => partOf(unit.Key))
        );
    }

    private bool IsNewSecret(ValueChange one) =>
        one.Key != ChangeUnits.Document && SecretMask.AllIn(one.New.Text ?? "").Any(mask => !_published.Contains(mask));
}
