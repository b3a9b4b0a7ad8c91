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
            var folders = new Lazy<HashSet<ConfigPath>>(() =>
                ConsulFolders(state, drafts, store.ActorOf(author).Author)
            );
            var results = drafts.Select(one => Put(batch, state.Spelled(one.Path), one, folders)).ToList();
            DraftBatch.RequireDistinct(state, results.Select(static one => one.Path));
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

    /// <summary>
    /// The documents that hold the single keys of a folder, according to the names among the drafts. Those with
    /// another person's draft are left out, because a part builds on the published keys and would undo a removal.
    /// </summary>
    private static HashSet<ConfigPath> ConsulFolders(ConfigState state, IEnumerable<NewDraft> drafts, string self) =>
        [
            .. from draft in drafts
            where NameList.IsList(draft.Path) && draft.Path.Environment == ForeignSystems.Consul
            from name in NameList.Parse(draft.Path, draft.Document.Parse(draft.Path.Name))
            where name.Name.EndsWith('/')
            from part in name.Parts
            from path in (ConfigPath[])[part.Path, Sections.CopiesOf(part.Path.Main)]
            let spelled = state.Spelled(path)
            where state.Draft(spelled) is not { } present || DraftAuthors.Others(state, present, self).Count == 0
            select spelled,
        ];

    /// <summary>A migration leaves an empty document where an import or an environment must exist.</summary>
    private static bool IsPlaceholder(ConfigDocument document) =>
        document is { Format: ConfigFormat.Yaml, Content: "", KeepsReferences: true };

    /// <summary>Lines have the comments and the types. Only the settings show that no line has a new parent.</summary>
    private static bool KeepsAll(ConfigDocument present, ConfigDocument document) =>
        (present.Format, present.KeepsReferences) == (document.Format, document.KeepsReferences)
        && !present.Content.Split('\n').Except(document.Content.Split('\n')).Any()
        && !SettingsOf(present).Except(SettingsOf(document)).Any();

    /// <summary>A folder whose values are documents is YAML too, but is stored as a text.</summary>
    private static IEnumerable<(string Key, string Text)> SettingsOf(ConfigDocument folder) =>
        FlatSettings
            .Of((folder with { Format = ConfigFormat.Yaml }).Parse(""))
            .Select(static one => (one.Key, one.Value.Text));

    /// <summary>The parts of an export share lists and folders. One that keeps all entries replaces nothing.</summary>
    /// <param name="document">With masks for its secrets, so that equal secrets are equal texts.</param>
    private static bool OnlyAdds(
        ConfigState state,
        ConfigPath path,
        ConfigDocument document,
        Lazy<HashSet<ConfigPath>> folders
    )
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

        try
        {
            if (!NameList.IsList(path))
            {
                // An empty draft of a document that has content is a removal, and no placeholder.
                return (IsPlaceholder(present) && IsPlaceholder(state.PublishedDocument(path) ?? present))
                    || (folders.Value.Contains(path) && KeepsAll(present, document));
            }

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

    private static BulkDraft Put(DraftBatch batch, ConfigPath path, NewDraft draft, Lazy<HashSet<ConfigPath>> folders)
    {
        batch.RequireEdit(path);
        var document = DraftBatch.Naming(path, () => FileSecrets.ForDraft(batch.State, path, draft.Document));
        var written = batch.Put(path, document, draft.Marks);
        var hadDraft = batch.State.Draft(path) is not null;
        return written is null
            ? new(path, hadDraft ? DraftEffect.AlreadyDrafted : DraftEffect.AlreadyPublished, [])
            : new(
                path,
                hadDraft || batch.State.Head(path) is { Removed: false } ? DraftEffect.Changed : DraftEffect.Created,
                written.Notes
            )
            {
                OnlyAdds = OnlyAdds(batch.State, path, written.Record.Document!, folders),
            };
    }
}
