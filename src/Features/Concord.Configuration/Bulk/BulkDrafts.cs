using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>The numbers are those of the protocol.</summary>
public enum DraftEffect
{
    Created = 1,
    Changed = 2,
    AlreadyDrafted = 3,
    AlreadyPublished = 4,
}

public sealed record NewDraft(ConfigPath Path, ConfigDocument Document, SecretMarks Marks);

public sealed record BulkDraft(ConfigPath Path, DraftEffect Effect, IReadOnlyList<string> Notes)
{
    /// <summary>It is changed, but keeps all that it had.</summary>
    public bool OnlyAdds { get; init; }
}

/// <summary>Writes and finds the drafts of many applications.</summary>
public sealed class BulkDrafts(ConfigStore store)
{
    /// <summary>Writes all drafts or none.</summary>
    /// <param name="force">Allows a document to replace a different draft or published one.</param>
    public async Task<List<BulkDraft>> PutAsync(
        IReadOnlyList<NewDraft> drafts,
        string author,
        bool isDryRun,
        bool force,
        CancellationToken cancellation
    )
    {
        return (await store.UpdateAsync(DraftBatch.Options(isDryRun), Plan, cancellation)).Result;

        Update<List<BulkDraft>> Plan(ConfigState state)
        {
            using var batch = new DraftBatch(store, state, author);
            var results = drafts.Select(one => Put(batch, state.Spelled(one.Path), one)).ToList();
            DraftBatch.RequireDistinct(state, results.Select(static one => one.Path));
            results =
            [
                .. results.Zip(drafts, (one, draft) =>
                    one with
                    {
                        OnlyAdds = one.Effect == DraftEffect.Changed && OnlyAdds(state, one.Path, draft.Document),
                    }
                ),
            ];
            var changed = results
                .Where(static one => one is { Effect: DraftEffect.Changed, OnlyAdds: false })
                .Select(static one => one.Path)
                .ToList();
            return force || isDryRun || changed.Count == 0
                ? batch.ToUpdate(results, "draft.edit", $"{drafts.Count} whole documents")
                : throw Refusal.Of(
                    ConfigErrorCode.Conflict,
                    $"This would replace other content of {Refusal.Some(changed)}.",
                    "Compare the two, or overwrite it with --force.",
                    "force"
                );
        }
    }

    /// <summary>The drafts that nobody but the caller has edited.</summary>
    public Task<List<ConfigPath>> ListOwnAsync(string author, CancellationToken cancellation) =>
        store.ReadAsync(
            state =>
            {
                var self = store.ActorOf(author).Author;
                var own = state
                    .VisibleApplications()
                    .SelectMany(application => state.Drafts(application))
                    .Where(draft =>
                        state.Rights.MayReadDraft(draft.Path) && DraftAuthors.Others(state, draft, self).Count == 0
                    )
                    .Select(static draft => draft.Path);
                return store.Retain(own, static path => path.HeldBytes).ToList();
            },
            cancellation
        );

    /// <summary>The parts of an export share their lists. A list that keeps all its entries replaces nothing.</summary>
    private static bool OnlyAdds(ConfigState state, ConfigPath path, ConfigDocument document)
    {
        if (state.PresentDocument(path) is not { } present)
        {
            return false;
        }

        if (path.IsImports)
        {
            var imports = Imports.Parse(present, path.Application);
            return Imports.Parse(document, path.Application).Take(imports.Count).SequenceEqual(imports);
        }

        if (!NameList.IsList(path))
        {
            // A migration leaves such a document where an import or an environment must exist.
            return present is { Format: ConfigFormat.Yaml, Content: "", KeepsReferences: true };
        }

        try
        {
            var names = new ForeignIndex(NameList.Parse(path, document.Parse(path.Name)));
            return NameList
                .Parse(path, present.Parse(path.Name))
                .TrueForAll(old =>
                    names.Find(old.System, old.Name) is { } kept
                    && kept.Format == old.Format
                    && (kept.IsPublic || !old.IsPublic)
                    && (old.InstanceEnvironment is null || old.InstanceEnvironment == kept.InstanceEnvironment)
                    && kept.Parts.SequenceEqual(old.Parts)
                );
        }
        catch (ConfigException)
        {
            // A draft may be no valid list yet. Then nothing shows that its content is kept.
            return false;
        }
    }

    private static BulkDraft Put(DraftBatch batch, ConfigPath path, NewDraft draft)
    {
        var written = batch.Put(path, draft.Document, draft.Marks);
        var hadDraft = batch.State.Draft(path) is not null;
        return written is null
            ? new(path, hadDraft ? DraftEffect.AlreadyDrafted : DraftEffect.AlreadyPublished, [])
            : new(
                path,
                hadDraft || batch.State.Head(path) is { Removed: false } ? DraftEffect.Changed : DraftEffect.Created,
                written.Notes
            );
    }
}
