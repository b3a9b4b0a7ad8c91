using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

public enum ChangeKind
{
    /// <summary>Drafts are published. To delete a configuration is to publish a draft without a document.</summary>
    Publish,

    Rollback,

    /// <summary>The release of another region is taken over.</summary>
    Adoption,
}

/// <summary>What a release does with one configuration.</summary>
/// <param name="PreviousRelease">The release that changed it last; 0 if it is new.</param>
/// <param name="Before">Null if it is not published.</param>
/// <param name="After">Null deletes it.</param>
public sealed record DocumentChange(
    ConfigPath Path,
    long PreviousRelease,
    ConfigDocument? Before,
    ConfigDocument? After
)
{
    /// <summary>The draft that is published. Null for other kinds of change.</summary>
    public StoredDraft? Draft { get; init; }

    /// <summary>The units of the draft that are published. Null for all.</summary>
    public IReadOnlyList<string>? Units { get; init; }

    /// <summary>What stays drafted if only some <see cref="Units"/> are published.</summary>
    public DraftRecord? Rest { get; init; }

    /// <summary>The earlier release that stores <see cref="After"/> already. Only a rollback has one.</summary>
    public long? RestoredFrom { get; init; }

    /// <summary>For the completion of a rollout, which has no drafts: the people who drafted its start.</summary>
    public IReadOnlyList<string>? DraftedBy { get; init; }

    /// <summary>A rollback would have deleted the document, but keeps secrets or flags in it.</summary>
    internal bool IsEmptied { get; init; }

    /// <summary>Its readers lose its settings.</summary>
    internal bool Deletes => After is null || IsEmptied;

    /// <summary>False for a deletion and a rollback.</summary>
    public bool StoresText => After is not null && RestoredFrom is null;

    /// <summary>See <see cref="ConfigDocument.HasOldRules"/>.</summary>
    internal DocumentChange WithRules(bool areOld) =>
        After is null ? this : this with { After = After with { HasOldRules = areOld } };
}

/// <param name="Word">The harm that would take it back.</param>
/// <param name="Name">A key or a flag.</param>
internal sealed record KeptValue(string Word, ConfigPath Path, string Name);

/// <summary>The result of a planner. It is not yet validated, and says nothing about how it is stored.</summary>
/// <param name="Documents">At least one, ordered by path.</param>
public sealed record ChangeSet(Actor Actor, ChangeKind Kind, IReadOnlyList<DocumentChange> Documents)
{
    /// <summary>The release that a rollback returns to; otherwise 0.</summary>
    public long RollbackTo { get; init; }

    /// <summary>The release whose keys a rollback takes back, while later changes stay; otherwise 0.</summary>
    public long Reverts { get; init; }

    /// <summary>The rollout that it aborts; otherwise 0.</summary>
    public long Aborts { get; init; }

    /// <summary>A revert, or a rollback with options that no review can have.</summary>
    public bool IsPartialUndo { get; init; }

    /// <summary>The secrets and flags that a rollback or revert leaves as they are.</summary>
    internal IReadOnlyList<KeptValue> Kept { get; init; } = [];

    /// <summary>The same rollback without keeping them. Null if nothing is kept.</summary>
    internal ChangeSet? Whole { get; init; }

    /// <summary>The confirmed words by which it takes secrets back or switches flags on.</summary>
    internal IReadOnlyList<string> TakenBack { get; init; } = [];

    /// <summary>It edits one flag that the request has named.</summary>
    public bool EditsFlag { get; init; }

    /// <summary>It does nothing but turn flags off.</summary>
    public bool TurnsFlagOff { get; init; }

    /// <summary>True if it must work in a full store: it stores no text, or it may end an incident.</summary>
    public bool MayExceedQuota =>
        Kind == ChangeKind.Rollback || TurnsFlagOff || !Documents.Any(static one => one.StoresText);

    /// <summary>Drafts that equal what is published. They are removed with the release.</summary>
    public IReadOnlyList<StoredDraft> UnchangedDrafts { get; init; } = [];

    /// <summary>The schemas that are stored with the release, by application. Null deletes one.</summary>
    public IReadOnlyDictionary<string, StoredSchema?> Schemas { get; init; } = new Dictionary<string, StoredSchema?>();

    /// <summary>How the drafted changes were chosen. Null unless drafts are published.</summary>
    internal SelectedDrafts? Selected { get; init; }

    public IEnumerable<ConfigPath> Paths => Documents.Select(static document => document.Path);

    /// <summary>
    /// Identifies which draft replaces which release. It is made from their numbers, because somebody who may not read
    /// a document could guess it from a hash of its content.
    /// </summary>
    public string Fingerprint()
    {
        var lines = Documents.Select(static one =>
            string.Create(CultureInfo.InvariantCulture, $"{one.Path.Text} {one.PreviousRelease} {Edited(one.Draft)}")
            + string.Concat(one.Units?.Select(static unit => $" {unit.Length}:{unit}") ?? [])
        );
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines))));

        static long? Edited(StoredDraft? draft) =>
            draft?.Record.EditRevision is > 0 and var edit ? edit : draft?.Revision;
    }
}
