using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>Changes that are published, reviewed or left out together.</summary>
/// <param name="Schemas">
/// Those that must hold when it is validated. The first part that needs a schema stores it.
/// </param>
internal sealed record ApplyPart(IReadOnlyList<FileChange> Changes, IReadOnlyList<SchemaChange> Schemas)
{
    public PartState State { get; init; } = PartState.Planned;

    public ConfigError? Error { get; init; }

    public bool NeedsReview { get; init; }

    /// <summary>The open review that has exactly these changes; otherwise 0.</summary>
    public long Review { get; init; }

    /// <summary>Parts that need no review become one release if this is equal.</summary>
    public string Environments =>
        string.Join(
            ' ',
            Changes
                .Select(static one => one.Path.Environment)
                .Select(static name =>
                    EnvironmentNames.Twin(name) is { } twin && twin.Length < name.Length ? twin : name
                )
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    public static ApplyPart Together(IReadOnlyCollection<ApplyPart> parts) =>
        new(
            [
                .. parts
                    .SelectMany(static one => one.Changes)
                    .OrderBy(static one => one.Path.Text, StringComparer.Ordinal),
            ],
            [.. parts.SelectMany(static one => one.Schemas).DistinctBy(static one => one.Application)]
        );

    public ChangeSet ToChangeSet(Actor actor) =>
        new(actor, ChangeKind.Publish, [.. Changes.Select(static one => one.Change)])
        {
            Schemas = Schemas.ToDictionary(static one => one.Application, static one => one.After),
        };

    /// <summary>For the audit log.</summary>
    public string Detail(string commit) =>
        string.Join(
            "; ",
            Schemas
                .Select(static one => one.Path)
                .Prepend($"applied {commit}".TrimEnd())
                .Concat(
                    Changes.Any(static one => one.Drift.Count > 0) || Schemas.Any(static one => one.Drift is not null)
                        ? ["drift overwritten"]
                        : []
                )
        );

    /// <summary>Adds all writes but the release to the batch.</summary>
    /// <exception cref="ConfigException">
    /// Somebody has changed one of the documents since they were compared.
    /// </exception>
    public void Write(DraftBatch batch)
    {
        var state = batch.State;
        foreach (var change in Changes.Select(static one => one.Change))
        {
            batch.RequireEdit(change.Path);
            ConfigDrafts.CheckEnvironmentLimit(state, change.Path, ConfigLimits.EnvironmentsPerApplication);
            var (head, draft) = (state.Head(change.Path), state.Draft(change.Path));
            if ((head?.Release ?? 0, draft?.Revision ?? 0) != (change.PreviousRelease, change.Draft!.Revision))
            {
                throw JustChanged(change.Path.Text);
            }

            if (NeedsReview && !IsDrafted(change, draft))
            {
                batch.Write(change.Path, change.Draft.Record);
            }
        }

        foreach (var schema in Schemas)
        {
            if (StoredSchema.Find(state, schema.Application)?.Revision != schema.Before?.Revision)
            {
                throw JustChanged(schema.Path);
            }

            batch.WriteSchema(schema.Application, schema.After);
            batch.Add(new([], KnownVersions.Applied(schema.Application, schema.After), []));
        }
    }

    /// <summary>True if an earlier call has stored the same draft.</summary>
    public static bool IsDrafted(DocumentChange change, StoredDraft? stored) =>
        (change.Draft?.Record, stored?.Record) is ({ } wanted, { } draft)
        && (wanted.Document, wanted.BaseRelease, wanted.Commit) == (draft.Document, draft.BaseRelease, draft.Commit);

    private static ConfigException JustChanged(string path) =>
        Refusal.Of(ConfigErrorCode.Conflict, $"Somebody has just changed {path}.", "Apply again.");
}
