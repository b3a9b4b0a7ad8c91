using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Configuration.Drafts;

/// <summary>
/// Edits drafts, from which the next release is made. Only a well-formed document can become a draft.
/// </summary>
public sealed class ConfigDrafts(ConfigStore store, TimeProvider time)
{
    /// <inheritdoc cref="ConfigLimits.EnvironmentsPerApplication"/>
    public long EnvironmentsMax { get; init; } = ConfigLimits.EnvironmentsPerApplication;

    /// <summary>Replaces the whole document.</summary>
    /// <param name="document">Null makes a draft that removes the configuration.</param>
    /// <param name="match">What the writer had read; see <see cref="DraftWriter.Put"/>.</param>
    /// <param name="settled">Collisions that the writer has decided.</param>
    /// <param name="isTried">True: the answer is the same, but nothing is written.</param>
    public Task<StoredDraft> PutAsync(
        ConfigPath path,
        ConfigDocument? document,
        string author,
        CancellationToken cancellation,
        string? match = null,
        ConflictResolution? settled = null,
        bool isTried = false,
        SecretMarks? marks = null
    )
    {
        return WriteAsync(
            path,
            author,
            document?.KeepsReferences is not null,
            marks,
            (state, writer, secrets) =>
            {
                // Parsing takes memory. So it is done under the request's permit, and only for callers who may edit.
                var asked = document is null ? null : DraftDialect.Keep(state, writer.Path, document);
                if (asked is not null)
                {
                    Check(state, writer.Path, asked, secrets, isNew: true);
                }

                path = writer.Path;
                if (document is null && state.Head(path) is not { Removed: false })
                {
                    throw state.Head(path) is null && state.Draft(path) is null
                        ? Existence.UnknownConfiguration(state, path, "id")
                        : NothingToPublish.Error(
                            $"{path} is not published, so there is nothing to remove.",
                            "Discard its draft instead."
                        );
                }

                return writer.Put(
                    asked is null ? null : secrets.Seal(DraftReferences.Decide(state, path, asked), isEdit: false),
                    match,
                    settled ?? ConflictResolution.None
                );
            },
            cancellation,
            isTried
        );
    }

    /// <summary>Sets and removes keys of the draft, or of what is published when there is no draft.</summary>
    /// <param name="format">The format if the configuration does not exist yet. See <see cref="DraftTypes"/>.</param>
    /// <param name="keepsLists">False: elements begin a new list. See <see cref="InheritedLists"/>.</param>
    public Task<StoredDraft> EditAsync(
        ConfigPath path,
        IReadOnlyCollection<KeyValuePair<string, string>> set,
        IReadOnlyCollection<string> remove,
        ConfigFormat? format,
        string author,
        CancellationToken cancellation,
        string? match = null,
        bool keepsLists = true,
        SecretMarks? marks = null,
        GivenTypes? types = null
    )
    {
        types ??= GivenTypes.None;
        if (set.Count + remove.Count + (marks?.Secret.Count ?? 0) == 0)
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.InvalidRequest,
                    "The edit names no key.",
                    "set",
                    "Give keys to set or to remove."
                )
            );
        }

        return WriteAsync(
            path,
            author,
            wasAsked: true,
            marks,
            (state, writer, secrets) =>
            {
                path = writer.Path;
                if (state.Draft(path) is not null)
                {
                    state.Rights.RequireReadDraft(path);
                }
                else if (state.Head(path) is not null)
                {
                    // The edit starts from what is published, and the caller gets the result.
                    state.Rights.RequireRead(path);
                }

                var edit = new KeyEdit(set, remove, types).SpelledAs(state.PresentDocument(path), path);
                return writer.Edit(start => Apply(edit, start), edit.Keys, match);

                ConfigDocument Apply(KeyEdit asked, ConfigDocument? start)
                {
                    start = keepsLists ? InheritedLists.CopyInto(start, format, state, writer, asked) : start;
                    var document = asked.ApplyTo(start, format, state, writer, secrets);
                    Check(state, path, document, secrets, isNew: false);
                    return document;
                }
            },
            cancellation
        );
    }

    /// <summary>Gives a key or a group of the draft its published values back.</summary>
    public Task<StoredDraft> RevertAsync(
        ConfigPath path,
        string key,
        string author,
        string? match,
        CancellationToken cancellation
    ) =>
        WriteAsync(
            path,
            author,
            wasAsked: true,
            marks: null,
            (state, writer, secrets) =>
            {
                state.Rights.RequireRead(writer.Path);
                state.Rights.RequireReadDraft(writer.Path);
                var published = state.Head(writer.Path) is { } head ? state.Document(head) : null;
                return writer.Edit(
                    start =>
                    {
                        start ??= new(ConfigFormat.Properties, "");
                        var document = KeyRevert.Of(writer.Path, published, start, key, state.Checkpoint);
                        Check(state, writer.Path, document, secrets, isNew: false);
                        return document;
                    },
                    [],
                    match
                );
            },
            cancellation
        );

    /// <summary>False if there was no draft.</summary>
    /// <param name="match">
    /// What the caller had read. If somebody has edited the draft since, the draft is not discarded.
    /// </param>
    public async Task<bool> DiscardAsync(ConfigPath path, CancellationToken cancellation, string? match = null)
    {
        var (wasDrafted, _) = await store.UpdateAsync(
            UpdateOptions.Draft(path),
            state => Discard(state, state.Spelled(path), match),
            cancellation
        );
        return wasDrafted;
    }

    /// <summary>Replaces the draft by what a function makes of it. That must not touch secrets.</summary>
    internal Task<StoredDraft> RewriteAsync(
        ConfigPath path,
        Func<ConfigState, ConfigDocument?, ConfigDocument> rewrite,
        string author,
        bool isTried,
        CancellationToken cancellation
    ) =>
        WriteAsync(
            path,
            author,
            wasAsked: true,
            marks: null,
            (state, writer, _) =>
            {
                state.Rights.RequireReadDraft(writer.Path);
                return writer.Edit(start => rewrite(state, start), [], match: null);
            },
            cancellation,
            isTried
        );

    private static Update<bool> Discard(ConfigState state, ConfigPath path, string? match)
    {
        state.Rights.RequireEdit(path);
        var draft = state.Draft(path);
        if (match is not null)
        {
            DraftWriter.Require(match, state.Head(path), draft, path);
        }

        if (draft is null)
        {
            return state.Head(path) is null
                ? throw Existence.UnknownConfiguration(state, path, "id")
                : new(false, null, []);
        }

        var key = ConfigKeys.Draft(path);
        Comparison[] comparisons = match is null or DraftWriter.Anything or DraftWriter.Overwrite
            ? []
            : [Unchanged.Key(key, draft.Revision)];
        return new(true, new(comparisons, [new DeleteOperation(KeyRange.Single(key))], []), ConfigRights.ToEdit(path))
        {
            Audit = new("draft.discard", path.Text),
        };
    }

    internal static void Check(
        ConfigState state,
        ConfigPath path,
        ConfigDocument document,
        DraftSecrets secrets,
        bool isNew
    )
    {
        if (path.IsImports)
        {
            Imports.Parse(document, path.Application);
        }
        else
        {
            var tree = document.Parse(path.Name, isNew);
            if (NameList.IsList(path))
            {
                NameList.Parse(path, tree);
            }

            CheckReferences(tree);
            secrets.RequireOwnMasks(document, tree);
            TrafficCheck.Layer(path, tree);
            TrafficCheck.Overlaps(state, path, tree);
        }
    }

    /// <summary>
    /// Refuses references that are nested too deep, because no other layer can change that. Whether they can be
    /// resolved depends on other layers, so it is not checked here.
    /// </summary>
    private static void CheckReferences(ConfigNode tree)
    {
        foreach (
            var (key, value) in FlatSettings
                .Of(tree)
                .Where(static setting => Interpolation.IsTooDeep(setting.Value.Text))
        )
        {
            throw DocumentTree.TooLarge(
                $"The references in '{ConfigNames.Shorten(key)}' are nested "
                    + $"deeper than {ConfigLimits.ReferenceNesting} levels.",
                "Write '$${' for the text '${', or move the inner references to separate keys.",
                value.Line,
                value.Column
            );
        }
    }

    /// <summary>The draft is written already, so a limit in the search for notes must not fail the call.</summary>
    private static IReadOnlyList<string> NotesOf(
        ConfigState state,
        ConfigPath path,
        ConfigDocument document,
        bool wasAsked,
        IReadOnlyList<string> keys
    )
    {
        try
        {
            return DraftNotes.Of(state, path, document, wasAsked, keys);
        }
        catch (Exception e) when (e is StoreException or ConfigException { Error.Code: ConfigErrorCode.TooLarge })
        {
            return
            [
                "The document was not compared with the other configurations, because that takes too much time or "
                    + "memory. A publish checks it.",
            ];
        }
    }

    /// <summary>
    /// The first draft of an environment decides which of its two names the application uses. If somebody has just
    /// written under the other name, this draft must go there too. Otherwise there would be two environments.
    /// </summary>
    internal static IEnumerable<Comparison> TwinStaysMissing(ConfigState state, ConfigPath path)
    {
        if (EnvironmentNames.Twin(path.Environment) is not { } twin || state.Exists(path.Application, twin))
        {
            return [];
        }

        // The ranges need not be empty: they may hold keys that name no configuration.
        return
        [
            Unchanged.Range(ConfigKeys.Drafts(path.Application, twin), state),
            Unchanged.Range(ConfigKeys.Heads(path.Application, twin), state),
        ];
    }

    internal static void CheckEnvironmentLimit(ConfigState state, ConfigPath path, long limit)
    {
        if (!state.Exists(path.Application, path.Environment) && state.HasEnvironments(path.Application, limit))
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.TooLarge,
                    $"{path.Application} may have at most {limit} environments.",
                    "id",
                    "Discard the drafts of unused environments, or give the server more memory."
                )
            );
        }
    }

    /// <summary>
    /// Writes the draft that <paramref name="make"/> makes from the state. If somebody else wrote in between, it is
    /// made again.
    /// </summary>
    /// <param name="wasAsked">As in <see cref="DraftReferences.Notes"/>.</param>
    private async Task<StoredDraft> WriteAsync(
        ConfigPath path,
        string author,
        bool wasAsked,
        SecretMarks? marks,
        Func<ConfigState, DraftWriter, DraftSecrets, DraftRecord> make,
        CancellationToken cancellation,
        bool isTried = false
    )
    {
        var actor = store.ActorOf(author);
        var ((before, draft, keys), revision) = await store.UpdateAsync(
            UpdateOptions.Draft(path, isTried),
            Attempt,
            cancellation
        );
        var notes = draft.Record.Document is { } document
            ? NotesOf(before, draft.Path, document, wasAsked, keys ?? [])
            : [];
        return draft with
        {
            Revision = revision,
            Mark = draft.Mark with { DraftRevision = revision },
            Notes = [.. draft.Notes, .. notes],
        };

        Update<(ConfigState Before, StoredDraft Draft, IReadOnlyList<string>? Keys)> Attempt(ConfigState state)
        {
            var spelled = state.Spelled(path);
            state.Rights.RequireEdit(spelled);
            var (head, previous) = (state.Head(spelled), state.Draft(spelled));
            if (head is null && previous is null)
            {
                CheckEnvironmentLimit(state, spelled, EnvironmentsMax);
            }

            var writer = new DraftWriter(state, spelled, actor.Author);
            var secrets = new DraftSecrets(state, spelled, marks ?? SecretMarks.None);
            var record = make(state, writer, secrets) with { TimeUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds() };
            var set = writer.KeysOfEdit;
            record = DraftParts.AfterEdit(state, spelled, record, set ?? writer.KeysOfFile);
            var ciphertexts = secrets.WritesFor(record);
            var key = ConfigKeys.Draft(spelled);
            var transaction = new TransactionOperation(
                [
                    Unchanged.Key(key, previous?.Revision ?? 0),
                    Unchanged.Key(ConfigKeys.Head(spelled), head?.Revision ?? 0),
                    .. TwinStaysMissing(state, spelled),
                    .. ciphertexts?.Comparisons ?? [],
                ],
                [new PutOperation(key, Records.Encode(record)), .. ciphertexts?.Success ?? []],
                []
            );
            var planned = new StoredDraft(spelled, record, 0)
            {
                Mark = ConfigETag.Of(head, null),
                Notes = [.. writer.Notes, .. secrets.NotesFor(record)],
            };
            return new((state, planned, set), transaction, ConfigRights.ToEdit(spelled))
            {
                Quota = record.Removes ? QuotaRule.Overdraft : QuotaRule.Enforced,
                Audit = new("draft.edit", spelled.Text)
                {
                    Author = author,
                    Detail =
                        record.Document is null ? "deletion"
                        : ciphertexts is not null ? "new secret values"
                        : set is null ? "whole document"
                        : set.Count == 0 ? "part of the document"
                        : $"{set.Count} {(set.Count == 1 ? "key" : "keys")} set",
                },
            };
        }
    }
}
