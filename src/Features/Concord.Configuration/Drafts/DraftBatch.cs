using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;

namespace Concord.Configuration.Drafts;

/// <summary>Collects many drafts into one transaction, with the checks that a single one gets.</summary>
internal sealed class DraftBatch(ConfigStore store, ConfigState state, string author) : IDisposable
{
    private readonly string _author = store.ActorOf(author).Author;
    private readonly SecretValues _secrets = new(state);
    private readonly List<Comparison> _comparisons = [];
    private readonly List<Operation> _writes = [];
    private readonly List<RequiredRight> _rights = [];
    private readonly HashSet<Scope> _scopes = [];
    private bool _hasSchemas;

    public ConfigState State => state;

    public string Author => _author;

    public static UpdateOptions Options(bool isDryRun) =>
        new("The drafts", ConfigLimits.EditAttempts, WorkClass.ConfigEdit, isDryRun);

    /// <summary>Adds the configuration to the errors of a step, because the request has many.</summary>
    public static T Naming<T>(ConfigPath path, Func<T> step)
    {
        try
        {
            return step();
        }
        catch (ConfigException e) when (e.Error.Path is null)
        {
            throw new ConfigException(e.Error with { Path = path, Message = $"{path}: {e.Error.Message}" }, e);
        }
    }

    /// <summary>Refuses two documents for one configuration, and both names of one new environment.</summary>
    public static void RequireDistinct(ConfigState state, IEnumerable<ConfigPath> spelled)
    {
        var (paths, scopes) = (new HashSet<ConfigPath>(), new HashSet<Scope>());
        foreach (var path in spelled)
        {
            if (!paths.Add(path))
            {
                throw Refusal.Invalid($"There are two documents for {path}.", "documents", "Keep one of them.");
            }

            if (
                scopes.Add(new(path.Application, path.Environment))
                && EnvironmentNames.Twin(path.Environment) is { } twin
                && scopes.Contains(new(path.Application, twin))
                && !state.Exists(path.Application, twin)
            )
            {
                throw Refusal.Invalid(
                    $"'{twin}' and '{path.Environment}' are the same environment of '{path.Application}'.",
                    "documents",
                    "Use one of the two names."
                );
            }
        }
    }

    /// <summary>The caller must see what a write replaces, because the answer compares the two.</summary>
    public void RequireEdit(ConfigPath path)
    {
        state.Rights.RequireEdit(path);
        state.Rights.RequireReadDraft(path);
        state.Rights.RequireRead(path);
    }

    /// <param name="document">Null deletes the configuration.</param>
    /// <returns>The draft, with masks for its secrets. Null if the document is there already.</returns>
    public StoredDraft? Put(ConfigPath path, ConfigDocument? document, SecretMarks? marks = null)
    {
        RequireEdit(path);
        var secrets = new DraftSecrets(state, path, marks ?? SecretMarks.None);
        var written = document is null ? null : Naming(path, () =>
            {
                ConfigDrafts.Check(state, path, document, secrets, isNew: !document.IsReleased);
                return secrets.Seal(DraftReferences.Decide(state, path, document), isEdit: false);
            });
        if (written == state.PresentDocument(path))
        {
            return null;
        }

        var record = RecordOf(path, written) with
        {
            Others =
                state.Draft(path) is { } old && DraftAuthors.Remaining(state, old, written, _author) is [_, ..] others
                    ? others
                    : null,
        };
        if (Naming(path, () => secrets.WritesFor(record, _secrets)) is { } ciphertexts)
        {
            Add(ciphertexts);
        }

        Write(path, record);
        return new(path, record, 0) { Notes = [.. secrets.NotesFor(record)] };
    }

    public DraftRecord RecordOf(ConfigPath path, ConfigDocument? document) =>
        new(
            document?.Format ?? state.Head(path)?.Format ?? ConfigFormat.Properties,
            document?.Content,
            Removes: document is null,
            _author,
            store.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            state.Head(path)?.Release ?? 0
        )
        {
            KeepsReferences = document?.KeepsReferences is true,
            HasOldRules = document is { HasOldRules: true, IsReleased: true },
        };

    /// <param name="record">A draft that was checked. Null discards the present one.</param>
    public void Write(ConfigPath path, DraftRecord? record)
    {
        RequireEdit(path);
        if (_scopes.Add(new(path.Application, path.Environment)))
        {
            ConfigDrafts.CheckEnvironmentLimit(state, path, ConfigLimits.EnvironmentsPerApplication);
            _comparisons.AddRange(ConfigDrafts.TwinStaysMissing(state, path));
        }

        var key = ConfigKeys.Draft(path);
        Add(
            new(
                [Unchanged.In(state.Store, key), Unchanged.In(state.Store, ConfigKeys.Head(path))],
                [
                    record is null
                        ? new DeleteOperation(KeyRange.Single(key))
                        : new PutOperation(key, Records.Encode(DraftParts.AfterEdit(state, path, record))),
                ],
                []
            ),
            ConfigRights.ToEdit(path)
        );
    }

    /// <param name="schema">Null deletes it.</param>
    public void WriteSchema(string application, StoredSchema? schema)
    {
        var key = StoredSchema.KeyOf(application);
        Add(
            new(
                [Unchanged.In(state.Store, key)],
                [schema is null ? new DeleteOperation(KeyRange.Single(key)) : new PutOperation(key, schema.Encode())],
                []
            ),
            state.Rights.ToUse(Protocol.V1.ConfigurationRight.Owner, application, "*")
        );
        if (!_hasSchemas)
        {
            _writes.Add(new PutOperation(StoredSchema.ChangeKey, default));
            _hasSchemas = true;
        }
    }

    public void Add(TransactionOperation part, params IEnumerable<RequiredRight> rights)
    {
        _comparisons.AddRange(part.Comparisons);
        _writes.AddRange(part.Success);
        _rights.AddRange(rights);
    }

    /// <param name="target">For the audit log. Null names the environments of the drafts.</param>
    public Update<T> ToUpdate<T>(T result, string action, string detail, string? target = null) =>
        new(result, _writes.Count == 0 ? null : new(_comparisons, _writes, []), _rights)
        {
            Audit = new(
                action,
                target ?? string.Join(", ", _scopes.Select(static one => $"{one.Application}/{one.Environment}"))
            )
            {
                Author = author,
                Detail = detail,
            },
        };

    public void Dispose() => _secrets.Dispose();
}
