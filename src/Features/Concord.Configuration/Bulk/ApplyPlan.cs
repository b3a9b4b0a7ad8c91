using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Configuration.Bulk;

/// <summary>Compares files with one state of the store. It needs only the right to read.</summary>
internal sealed class ApplyPlan
{
    private readonly DraftBatch _batch;
    private readonly ConfigState _state;
    private readonly ApplyRequest _request;
    private readonly Actor _actor;
    private readonly DateTimeOffset _time;
    private readonly List<DocumentChange> _changes = [];
    private readonly Dictionary<string, StoredSchema?> _schemas = [];
    private readonly List<ApplyItem> _schemaItems = [];
    private readonly List<Drift> _drift = [];
    private readonly List<string> _unmanaged = [];
    private readonly List<string> _warnings = [];

    /// <summary>New <see cref="AppliedVersions"/> outside the release.</summary>
    private readonly List<(Operation Write, IReadOnlyList<RequiredRight> Rights)> _matched = [];

    /// <summary>Drafts of earlier files, whose change was taken back before its review ended.</summary>
    private readonly List<ConfigPath> _outdatedDrafts = [];

    /// <summary>The configurations that are being rolled out, by application.</summary>
    private readonly ILookup<string, ConfigPath> _staged;

    /// <summary>Those that the files contradict. Their rollouts must end first.</summary>
    private readonly Dictionary<ConfigPath, ApplyItem> _contradicted = [];

    public ApplyPlan(DraftBatch batch, ApplyRequest request, Actor actor, DateTimeOffset time)
    {
        (_batch, _state, _request, _actor, _time) = (batch, batch.State, request, actor, time);
        _staged = _state.StagedPaths().Where(_state.Rights.MayRead).ToLookup(static path => path.Application);
        foreach (var application in request.Applications)
        {
            _state.Rights.RequireSome(application.Name, null);
            var stamp = ExportStamp.Read(_state, application.Stamp);
            CompareDocuments(application, stamp);
            CompareSchema(application, stamp.SchemaTime);
        }

        PublishPlanner.CheckCount(_changes.Count);
        var ordered = _changes
            .OrderBy(static one => one.Path.Text, StringComparer.Ordinal)
            .ToBoundedList(
                static one => Math.Max(one.Draft?.Characters ?? 0, one.Before?.Content.Length ?? 0),
                "Apply the change in several parts."
            );
        Change = new(actor, ChangeKind.Publish, ordered) { Schemas = _schemas };
    }

    /// <summary>It may have no documents.</summary>
    public ChangeSet Change { get; }

    /// <summary>For the audit log.</summary>
    public string Detail =>
        string.Join(
            "; ",
            _schemaItems
                .Select(static one => one.Path)
                .Prepend($"applied {_request.Commit}".TrimEnd())
                .Concat(_drift.Count > 0 ? ["drift overwritten"] : [])
        );

    public ApplyReport Report(ChangeContext context)
    {
        var differences = context.Differences.ToLookup(static one => one.Path, SecretDiffs.Masked);
        var documents = Change.Documents.Select(one => new ApplyItem(
            one.Path.Text,
            KindOf(one.Before, one.After),
            [.. differences[one.Path]]
        ));
        var violations = _schemas
            .Where(static one => one.Value is not null)
            .SelectMany(one => ConfigSchemas.Check(context.After, one.Key, one.Value!.Compile()).Violations)
            .Select(static one => $"The new schema is violated: {one}.");
        return new(
            [.. documents, .. _contradicted.Values, .. _schemaItems],
            _drift,
            _unmanaged,
            [.. Unlisted().Concat(violations).Concat(_warnings).Take(ConfigLimits.ProblemsListed)]
        );
    }

    /// <summary>Checks that the plan may be carried out, and adds all writes but the release to the batch.</summary>
    public void Write(bool asDrafts)
    {
        if (_drift.Count > 0 && !_request.Force)
        {
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"This would overwrite changes that the files lack: {Refusal.Some(_drift.ConvertAll(NameOf))}.",
                "Take releases over with 'concord config export --all --to DIR', and have drafts published or "
                    + "discarded first. --force overwrites both.",
                "force"
            );
        }

        RolloutPolicy.RequireNoRollout(
            _state,
            _contradicted.Keys.Select(static one => new Scope(one.Application, one.Environment))
        );
        foreach (var change in Change.Documents)
        {
            _batch.RequireEdit(change.Path);
            ConfigDrafts.CheckEnvironmentLimit(_state, change.Path, ConfigLimits.EnvironmentsPerApplication);
            if (asDrafts && Content(change.Draft!.Record) != Content(_state.Draft(change.Path)?.Record))
            {
                _batch.Write(change.Path, change.Draft.Record);
            }
        }

        foreach (var (application, schema) in _schemas)
        {
            _batch.WriteSchema(application, schema);
        }

        _outdatedDrafts.ForEach(path => _batch.Write(path, null));
        _matched.ForEach(one => _batch.Add(new([], [one.Write], []), one.Rights));

        static (ConfigDocument?, long?, string?) Content(DraftRecord? draft) =>
            (draft?.Document, draft?.BaseRelease, draft?.Commit);

        static string NameOf(Drift drift) => $"{drift.Path} by {ConfigNames.Shorten(drift.Author)}";
    }

    private static KeyChangeKind KindOf(object? before, object? after) =>
        before is null ? KeyChangeKind.Added
        : after is null ? KeyChangeKind.Removed
        : KeyChangeKind.Changed;

    private static string? SchemaText(string? text) => text is null ? null : ConfigDocument.WithLineFeeds(text);

    private void CompareDocuments(ApplicationFiles application, ExportStamp stamp)
    {
        var paths = application.Files.Select(file => _state.Spelled(file.Path)).ToList();
        paths.ForEach(_state.Rights.RequireRead);
        DraftBatch.RequireDistinct(_state, paths);
        var desired = paths
            .Zip(application.Files)
            .ToDictionary(
                static one => one.First,
                ConfigDocument? (one) => DraftBatch.Naming(one.First, () => Prepare(one.First, one.Second.Document))
            );
        foreach (
            var head in _state
                .AllHeads(application.Name)
                .Where(one => !desired.ContainsKey(one.Path) && _state.Rights.MayRead(one.Path))
        )
        {
            if (_request.Prune || head.Removed)
            {
                desired.Add(head.Path, null);
            }
            else
            {
                _unmanaged.Add(head.Path.Text);
            }
        }

        foreach (var path in _staged[application.Name])
        {
            if (desired.Remove(path, out var document) || _request.Prune)
            {
                CompareStaged(path, document);
            }
        }

        var changed = desired
            .Where(one => Compare(one.Key, one.Value, stamp.ReleaseOf(one.Key)))
            .Select(static one => one.Key)
            .ToHashSet();
        _outdatedDrafts.AddRange(
            _state
                .Drafts(application.Name)
                .Where(one =>
                    one.Record.Commit is not null
                    && !changed.Contains(one.Path)
                    && _state.Rights.MayEdit(one.Path)
                    && (_request.Prune || desired.ContainsKey(one.Path) || _state.Head(one.Path) is null)
                )
                .Select(static one => one.Path)
        );
    }

    /// <summary>The document that a file stands for. Most files are unchanged, and are not even parsed.</summary>
    private ConfigDocument Prepare(ConfigPath path, ConfigDocument file)
    {
        var published = _state.PublishedDocument(path);
        file = file.Text == published?.Text ? file : FileSecrets.WithCurrentMasks(path, file, published);
        if (
            published?.EqualsExceptLineEnds(
                file with
                {
                    KeepsReferences = file.KeepsReferences ?? published.KeepsReferences,
                },
                path.IsImports
            ) == true
        )
        {
            return published;
        }

        var secrets = new DraftSecrets(_state, path, SecretMarks.None);
        file = DraftReferences.Decide(_state, path, DraftDialect.Keep(_state, path, file));
        ConfigDrafts.Check(_state, path, file, secrets, isNew: true);
        if (secrets.FirstClearSecret(file) is { } key)
        {
            throw Refusal.Invalid(
                $"'{ConfigNames.Shorten(key)}' is secret, but the file has a value in clear text.",
                "documents",
                $"Set it with 'concord config put {path} KEY=- --secret', publish it, and export again."
            );
        }

        if (!path.IsImports && _warnings.Count < ConfigLimits.ProblemsListed)
        {
            _warnings.AddRange(ContentNotes.Of(path, file.Parse(path.Name), []));
        }

        // Another checkout of the same commit must not replace the draft that is under review.
        var draft = _state.Rights.MayReadDraft(path) ? _state.Draft(path)?.Record.Document : null;
        return Array.Find([published, draft], one => file.EqualsExceptLineEnds(one, path.IsImports)) ?? file;
    }

    /// <summary>The heads do not show a rollout, but it would go on although the files have taken it back.</summary>
    private void CompareStaged(ConfigPath path, ConfigDocument? desired)
    {
        var release = _state.StagedIn(new(path.Application, path.Environment))!.Release;
        var staged = _state.StagedDocument(path, release);
        _warnings.Add($"Release {release} of {path} is still being rolled out.");
        if (staged != desired && staged?.EqualsExceptLineEnds(desired, path.IsImports) != true)
        {
            _contradicted[path] = new(
                path.Text,
                KindOf(staged, desired),
                [.. KeyDiff.Of(path, staged, desired).Select(SecretDiffs.Masked)]
            );
        }
    }

    /// <returns>True if the configuration changes.</returns>
    private bool Compare(ConfigPath path, ConfigDocument? desired, long exported)
    {
        var (release, published) = (_state.Head(path)?.Release ?? 0, _state.PublishedDocument(path));
        var applied = AppliedVersions.Of(_state, path.Text);
        if (desired == published)
        {
            if (applied < release && _state.Rights.MayEdit(path))
            {
                _matched.Add((AppliedVersions.Put(path.Text, release), ConfigRights.ToEdit(path)));
            }

            return false;
        }

        var change = new DocumentChange(path, release, published, desired);
        _drift.AddRange(Drift.Of(_state, change, Math.Max(applied, exported)));
        _changes.Add(_state.Rights.MayReadDraft(path) ? change with { Draft = DraftFor(change) } : change);
        return true;
    }

    /// <summary>The draft of an earlier call stays if it is the same, so that its review goes on.</summary>
    private StoredDraft DraftFor(DocumentChange change)
    {
        var old = _state.Draft(change.Path);
        var isSame = old is not null && old.Record.Document == change.After;
        if (isSame && old!.Record.BaseRelease == change.PreviousRelease)
        {
            return old with { Record = old.Record with { Commit = old.Record.Commit ?? _request.Commit } };
        }

        if (old is { Record.Commit: null } && !isSame && old.Record.Document != change.Before)
        {
            _drift.Add(Drift.Of(old, change.Before));
        }

        return new(
            change.Path,
            _batch.RecordOf(change.Path, change.After) with
            {
                Commit = _request.Commit,
            },
            old?.Revision ?? 0
        );
    }

    private void CompareSchema(ApplicationFiles application, long exported)
    {
        var (path, stored) = (application.SchemaPath, StoredSchema.Find(_state, application.Name));
        var applied = AppliedVersions.Of(_state, path);
        if (SchemaText(application.Schema) == SchemaText(stored?.Content))
        {
            if (
                stored is not null
                && applied != stored.TimeUnixMs
                && _state.Rights.Has(ConfigurationRight.Owner, application.Name, "*")
            )
            {
                _matched.Add(
                    (
                        AppliedVersions.Put(path, stored.TimeUnixMs),
                        [_state.Rights.ToUse(ConfigurationRight.Owner, application.Name, "*")]
                    )
                );
            }

            return;
        }

        if (application.Schema is null && !_request.Prune)
        {
            _unmanaged.Add(path);
            return;
        }

        if (stored is not null && stored.TimeUnixMs != applied && stored.TimeUnixMs != exported)
        {
            _drift.Add(new(path, stored.Author, 0, "", []));
        }

        var schema = application.ToSchema(_actor.Author, _time);
        _schemas.Add(application.Name, schema);
        _schemaItems.Add(new(path, KindOf(stored, schema), []));
        _matched.Add((AppliedVersions.Put(path, schema?.TimeUnixMs ?? 0), []));
    }

    /// <summary>An application without files may belong to another repository, so it is not pruned.</summary>
    private IEnumerable<string> Unlisted()
    {
        var names = (_request.Prune ? _state.VisibleApplications() : [])
            .Except(_request.Applications.Select(static one => one.Name))
            .Where(name => _state.AllHeads(name).Any(head => !head.Removed && _state.Rights.MayRead(head.Path)))
            .ToList();
        return names.Count == 0
            ? []
            : [$"Applications that the directory does not name are not pruned: {Refusal.Some(names)}."];
    }
}
