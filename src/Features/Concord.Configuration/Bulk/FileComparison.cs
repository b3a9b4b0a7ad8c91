using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Bulk;

/// <summary>
/// Compares files with one state of the store. It needs only the right to read. Files that are not selected are
/// compared too, because a selected one may depend on them.
/// </summary>
internal sealed class FileComparison
{
    private readonly DraftBatch _batch;
    private readonly ConfigState _state;
    private readonly ApplyRequest _request;
    private readonly FileSelection _selection;
    private readonly DateTimeOffset _time;

    /// <summary>The configurations that are being rolled out, by application.</summary>
    private readonly ILookup<string, ConfigPath> _staged;

    /// <exception cref="ConfigException">A file is malformed, or a name of the request matches nothing.</exception>
    public FileComparison(DraftBatch batch, ApplyRequest request, DateTimeOffset time)
    {
        (_batch, _state, _request, _selection, _time) = (batch, batch.State, request, request.Selection, time);
        _staged = _state.StagedPaths().Where(_state.Rights.MayRead).ToLookup(static path => path.Application);
        var (documents, schemas) = (new List<ConfigPath>(), new List<string>());
        foreach (var application in request.Applications)
        {
            var known = new KnownVersions(_state, application);
            var paths = CompareDocuments(application, known);
            documents.AddRange(paths);
            if (_selection.SelectsSchema(application.Name, paths))
            {
                schemas.Add(application.Name);
                CompareSchema(application, known);
            }
        }

        _selection.RequireMatches(request.Applications, documents);
        documents.RemoveAll(path => !_selection.Selects(path));
        if (
            request.Forced.FirstOrDefault(one => !documents.Exists(one.Names) && !schemas.Exists(one.CoversSchema)) is
            { } name
        )
        {
            throw Refusal.Invalid($"--force {name} matches no selected configuration.", "forced", "Check the name.");
        }

        var selected = Changes.Where(static one => one.IsSelected).Select(static one => one.Change);
        PublishPlanner.CheckCount(
            selected
                .ToBoundedList(
                    static one => Math.Max(one.Draft?.Characters ?? 0, one.Before?.Content.Length ?? 0),
                    "Apply the change in several parts, with --app or --env."
                )
                .Count
        );
        AddOutdatedReviews();
        Changes.Sort(static (one, other) => string.CompareOrdinal(one.Path.Text, other.Path.Text));
        WarnOfUnlisted();
    }

    /// <summary>Ordered by path.</summary>
    public List<FileChange> Changes { get; } = [];

    /// <summary>What the drafts of earlier files would change, in configurations that are not selected.</summary>
    public Dictionary<ConfigPath, DocumentChange> OutdatedReviews { get; } = [];

    public List<SchemaChange> Schemas { get; } = [];

    /// <summary>What only a prune would delete.</summary>
    public List<string> WithoutFile { get; } = [];

    /// <inheritdoc cref="ApplyReport.KeptSecrets"/>
    public List<string> KeptSecrets { get; } = [];

    public List<string> Warnings { get; } = [];

    public Bookkeeping Bookkeeping { get; } = new();

    /// <returns>The managed configurations that have a file, or are published and readable.</returns>
    private List<ConfigPath> CompareDocuments(ApplicationFiles application, KnownVersions known)
    {
        var files = application
            .Files.Where(file => !_selection.Ignores(file.Path))
            .Select(file => (Path: _state.Spelled(file.Path), file.Document))
            .ToList();
        DraftBatch.RequireDistinct(_state, files.Select(static file => file.Path));
        var (byPath, staged) = (files.ToDictionary(), _staged[application.Name].ToHashSet());
        var paths = _state
            .AllHeads(application.Name)
            .Select(static head => head.Path)
            .Concat(staged)
            .Where(path => _state.Rights.MayRead(path) && !_selection.Ignores(path))
            .Union(byPath.Keys)
            .ToList();
        var outdated = new HashSet<ConfigPath>();
        foreach (var path in paths)
        {
            if (!Compare(path, byPath.GetValueOrDefault(path), known, staged.Contains(path)))
            {
                outdated.Add(path);
            }
        }

        var listed = paths.ToHashSet();
        Bookkeeping.OutdatedDrafts.AddRange(
            _state
                .Drafts(application.Name)
                .Where(one =>
                    one.Record.Commit is not null
                    && (outdated.Contains(one.Path) || !listed.Contains(one.Path))
                    && _selection.Selects(one.Path)
                    && !_selection.Ignores(one.Path)
                    && _state.Rights.MayEdit(one.Path)
                    && _state.Rights.MayRead(one.Path)
                )
        );
        return paths;
    }

    /// <summary>They can still be published, so a selected change may depend on them.</summary>
    private void AddOutdatedReviews()
    {
        var wanted = Changes.ToDictionary(static one => one.Path, static one => one.Change.After);
        var drafts =
            from application in _request.Applications
            from path in _state.DraftPaths(application.Name)
            where !_selection.Selects(path) && !_selection.Ignores(path)
            where _state.Rights.MayRead(path) && _state.Rights.MayReadDraft(path)
            select _state.Draft(path);
        foreach (var draft in drafts.OfType<StoredDraft>().Where(static one => one.Record.Commit is not null))
        {
            var (path, published) = (draft.Path, _state.PublishedDocument(draft.Path));
            var change = new DocumentChange(
                path,
                _state.Head(path)?.Release ?? 0,
                published,
                Drift.Drafted(_state, draft)
            );
            if (change.After != published && change.After != wanted.GetValueOrDefault(path, published))
            {
                OutdatedReviews[path] = change;
                Changes.AddRange(wanted.ContainsKey(path) ? [] : [new(change, IsSelected: false)]);
            }
        }
    }

    /// <param name="file">Null if the configuration has none.</param>
    /// <returns>False if the files want the configuration as it is.</returns>
    private bool Compare(ConfigPath path, ConfigDocument? file, KnownVersions known, bool isStaged)
    {
        var isSelected = _selection.Selects(path);
        if (!_state.Rights.MayRead(path))
        {
            // Nothing may depend on its content, so it counts as a new document.
            var denied = Attempt.Of(() => _state.Rights.RequireRead(path));
            Changes.AddRange(isSelected ? [new(new(path, 0, null, file), isSelected) { Error = denied }] : []);
            return true;
        }

        // The heads do not show a rollout, but it would go on although the files have taken it back.
        var rollout = isStaged ? _state.StagedIn(new(path.Application, path.Environment))!.Release : 0;
        var present = isStaged ? _state.StagedDocument(path, rollout) : _state.PublishedDocument(path);
        if (file is null && present is not null && Unmanaged.StaysWithoutFile(path, present))
        {
            if (isSelected && _request.Prune && !Unmanaged.IsFlags(path) && SecretSealer.PlainKeys(path, present).Any())
            {
                Warnings.Add($"{path} has no file, but has a secret, so it stays with all its keys.");
            }

            return false;
        }

        if (file is null && present is not null && !_request.Prune)
        {
            WithoutFile.AddRange(isSelected ? [path.Text] : []);
            return true;
        }

        var change = new DocumentChange(path, _state.Head(path)?.Release ?? 0, present, file);
        try
        {
            change = change with
            {
                After = file is null ? null : DraftBatch.Naming(path, () => Prepare(path, file, present, known)),
            };
        }
        catch (ConfigException e) when (e.Error.Code != ConfigErrorCode.MalformedDocument)
        {
            Changes.Add(new(change, isSelected) { Error = e.Error });
            return true;
        }

        Warnings.AddRange(isStaged && isSelected ? [$"Release {rollout} of {path} is still being rolled out."] : []);
        if (change.After == present)
        {
            if (
                isSelected
                && !isStaged
                && _state.Rights.MayEdit(path)
                && AppliedVersions.Of(_state, path.Text) < change.PreviousRelease
            )
            {
                Bookkeeping.Matched.Add((path, change.PreviousRelease));
            }

            return false;
        }

        // Of a rollout that the files have not started, nothing is published yet.
        List<Drift> drift = [.. known.Of(path) >= rollout ? Drift.Of(_state, change, known.Of(path)) : []];
        var hasSecret = false;
        if (!isStaged && _state.Rights.MayReadDraft(path))
        {
            var draft = _state.Draft(path);
            if (draft is { Record.Commit: null })
            {
                var secrets = new DraftedSecrets(_state, draft, change);
                hasSecret = secrets.Exist;
                change = change with { Rest = hasSecret ? secrets.Rest() : null };

                // A secret that cannot stay stops its part. It is no drift, because --force does not help.
                var left = change with { After = change.Rest?.Document ?? change.After };
                var isStopped = hasSecret && change.Rest is null;
                drift.AddRange(!isStopped && Drift.Of(_state, draft, left) is { } drafted ? [drafted] : []);
            }

            change = change with { Draft = DraftFor(change, draft) };
        }

        Changes.Add(
            new(change, isSelected)
            {
                Drift = drift,
                IsForced = _request.Force || (drift.Count > 0 && _request.Forced.Any(one => one.Names(path))),
                Rollout = rollout,
                HasDraftedSecret = hasSecret,
            }
        );
        return true;
    }

    /// <summary>The document that a file stands for. Most files are unchanged, and are not even parsed.</summary>
    private ConfigDocument Prepare(ConfigPath path, ConfigDocument file, ConfigDocument? present, KnownVersions known)
    {
        file = file.Text == present?.Text ? file : FileSecrets.WithCurrentMasks(path, file, present);
        if (
            present?.EqualsExceptLineEnds(
                file with
                {
                    KeepsReferences = file.KeepsReferences ?? present.KeepsReferences,
                },
                path.IsImports
            ) == true
        )
        {
            return present;
        }

        var isSelected = _selection.Selects(path);
        file = DraftReferences.Decide(_state, path, DraftDialect.Keep(_state, path, file));
        (file, var kept) = Unmanaged.WithSecrets(path, file, present, () =>
            KnownVersions.At(_state, path, known.Of(path))
        );
        KeptSecrets.AddRange(isSelected ? kept.Select(key => $"{path} {key}") : []);

        // A secret has no line in the file, so the two texts may always differ.
        if (kept.Count > 0 && file.Format == present!.Format && !KeyDiff.Of(path, present, file).Any())
        {
            return present;
        }

        var secrets = new DraftSecrets(_state, path, SecretMarks.None);
        ConfigDrafts.Check(_state, path, file, secrets, isNew: true);
        if (secrets.FirstClearSecret(file) is { } clear)
        {
            throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(clear)}' is secret, but the file has a value in clear text.",
                "documents",
                $"Delete its line. To change the secret, use 'concord config put {path} KEY=- --secret' and publish."
            );
        }

        if (isSelected && !path.IsImports && Warnings.Count < ConfigLimits.ProblemsListed)
        {
            Warnings.AddRange(ContentNotes.Of(path, file.Parse(path.Name), []));
        }

        // Another checkout of the same commit must not replace the draft that is under review.
        var draft = _state.Rights.MayReadDraft(path) ? _state.Draft(path)?.Record.Document : null;
        return Array.Find([present, draft], one => file.EqualsExceptLineEnds(one, path.IsImports)) ?? file;
    }

    /// <summary>The draft of an earlier call stays if it is the same, so that its review goes on.</summary>
    private StoredDraft DraftFor(DocumentChange change, StoredDraft? old) =>
        old is not null && old.Record.Document == change.After && old.Record.BaseRelease == change.PreviousRelease
            ? old with
            {
                Record = old.Record with { Commit = old.Record.Commit ?? _request.Commit },
            }
            : new(
                change.Path,
                _batch.RecordOf(change.Path, change.After) with
                {
                    Commit = _request.Commit,

                    // The files still have the earlier merges, whose authors must not approve them.
                    Others =
                        old is not null
                        && DraftAuthors.Remaining(_state, old, change.After, _batch.Author) is [_, ..] others
                            ? others
                            : null,
                },
                old?.Revision ?? 0
            );

    private void CompareSchema(ApplicationFiles application, KnownVersions known)
    {
        var name = application.Name;
        if (Attempt.Of(() => _state.Rights.RequireSome(name, null)) is { } denied)
        {
            Schemas.AddRange(application.Schema is null ? [] : [new(name, null, null) { Error = denied }]);
            return;
        }

        var stored = StoredSchema.Find(_state, name);
        if (application.HasSchemaOf(stored))
        {
            if (
                stored is not null
                && AppliedVersions.Of(_state, application.SchemaPath) != stored.TimeUnixMs
                && _state.Rights.Has(ConfigurationRight.Owner, name, "*")
            )
            {
                Bookkeeping.MatchedSchemas.Add((name, stored));
            }
        }
        else if (application.Schema is null && !_request.Prune)
        {
            WithoutFile.Add(application.SchemaPath);
        }
        else
        {
            Schemas.Add(
                new(name, stored, application.ToSchema(_batch.Author, _time))
                {
                    Drift =
                        stored is null || known.Knows(stored)
                            ? null
                            : new(application.SchemaPath, stored.Author, 0, "", []),
                    IsForced = _request.Force || _request.Forced.Any(one => one.CoversSchema(name)),
                    Error = _request.DryRun
                        ? null
                        : Attempt.Of(() => _state.Rights.Require(ConfigurationRight.Owner, name, "*")),
                }
            );
        }
    }

    /// <summary>An application without files may belong to another repository, so it is not pruned.</summary>
    private void WarnOfUnlisted()
    {
        var names = (_request.Prune ? _state.VisibleApplications() : [])
            .Except(_request.Applications.Select(static one => one.Name))
            .Where(name => _selection.Selects(name) && _state.AllHeads(name).Any(WouldBeManaged))
            .ToList();
        if (names.Count > 0)
        {
            Warnings.Insert(0, $"Applications that the directory does not name are not pruned: {Refusal.Some(names)}.");
        }

        bool WouldBeManaged(PublishedHead head) =>
            !head.Removed
            && _state.Rights.MayRead(head.Path)
            && _selection.Selects(head.Path)
            && !_selection.Ignores(head.Path);
    }
}
