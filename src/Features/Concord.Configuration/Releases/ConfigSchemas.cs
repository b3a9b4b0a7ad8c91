using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Documents.Schemas;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <param name="RestrictedViews">Views that the caller may not read, or whose secrets it may not read.</param>
public sealed record SchemaFindings(
    IReadOnlyList<ViewViolation> Violations,
    bool More,
    int CheckedViews,
    int RestrictedViews
);

/// <summary>Manages schemas. Owners of an application change its schema, and all its readers may read it.</summary>
public sealed class ConfigSchemas(ConfigStore store)
{
    private const string Field = "application";

    /// <summary>Stores the schema, and reports how the published settings violate it.</summary>
    /// <param name="ifRevision">The revision that the caller has read; 0 if there was no schema.</param>
    public Task<SchemaFindings> PutAsync(
        string application,
        string content,
        string author,
        long? ifRevision,
        CancellationToken cancellation
    )
    {
        application = ConfigNames.Application(application, Field);
        var record = new StoredSchema(
            StoredSchema.CurrentVersion,
            content,
            store.ActorOf(author).Author,
            store.Time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        return WriteAsync<SchemaFindings>(
            new("schema.put", application) { Author = author },
            (state, revision) =>
            {
                return ifRevision is null || ifRevision == revision
                    ? (
                        Check(state, application, record.Compile()),
                        new PutOperation(StoredSchema.KeyOf(application), record.Encode())
                    )
                    : throw new ConfigException(
                        new ConfigError(
                            ConfigErrorCode.Conflict,
                            $"Somebody has changed the schema of '{application}' since it was read.",
                            "if_revision",
                            "Read it again, and repeat your change."
                        )
                    );
            },
            cancellation
        );
    }

    public Task DeleteAsync(string application, string author, CancellationToken cancellation)
    {
        application = ConfigNames.Application(application, Field);
        return WriteAsync<bool>(
            new("schema.delete", application) { Author = author },
            (_, revision) =>
                revision == 0
                    ? throw Unknown(application)
                    : (true, new DeleteOperation(KeyRange.Single(StoredSchema.KeyOf(application)))),
            cancellation
        );
    }

    public Task<StoredSchema> GetAsync(string application, CancellationToken cancellation) =>
        ReadAsync(application, Get, cancellation);

    /// <param name="content">A schema to try; null for the stored one.</param>
    public Task<SchemaFindings> CheckAsync(string application, string? content, CancellationToken cancellation) =>
        ReadAsync(
            application,
            (state, name) =>
            {
                // A misspelt name has no settings, so it would pass.
                Existence.RequireApplication(state, name, "");
                return Check(state, name, content is null ? Get(state, name).Compile() : ConfigSchema.Parse(content));
            },
            cancellation
        );

    /// <summary>Checks what the services of one environment get. It leaves no view out.</summary>
    /// <param name="content">The schema of a program that is about to be deployed; null for the stored one.</param>
    public Task<SchemaFindings> CheckEnvironmentAsync(
        string application,
        string environment,
        string? content,
        CancellationToken cancellation
    ) =>
        ReadAsync(
            application,
            (state, name) =>
            {
                var scope = Published(state, name, ConfigNames.Environment(environment, "environment"));
                var views = ReachedViews.In(scope, state).ToList();
                views.ForEach(key => ViewLayers.Of(state, key).Access.Require(state.Rights));

                // The validators of Python and Node do not find a key that has another letter case.
                var schema = content is null ? Get(state, name).Compile() : ConfigSchema.Parse(content);
                var check = new SchemaCheck(
                    schema,
                    state.Rights.MayReadSecrets,
                    matchesCase: content is not null && !schema.IgnoresCase
                );
                var violations = views.SelectMany(key => check.AsDeployed(state, ResolvedView.Of(state, key)));
                return Findings(violations, check, views.Count, hiddenViews: 0);
            },
            cancellation
        );

    /// <param name="keys">Empty for the keys that the schema declares.</param>
    public Task<List<SchemaField>> DescribeAsync(
        string application,
        IReadOnlyCollection<string> keys,
        CancellationToken cancellation
    ) =>
        ReadAsync<List<SchemaField>>(
            application,
            (state, name) =>
            {
                var fields =
                    StoredSchema.Find(state, name)?.Compile() is not { } schema ? []
                    : keys.Count == 0 ? schema.DescribeAll(ConfigLimits.KeysPerEdit)
                    : schema.Describe(
                        keys.Where(static key => key.Length <= ConfigLimits.KeyCharacters)
                            .Take(ConfigLimits.KeysPerEdit)
                    );
                return
                [
                    .. store.Retain(fields, static one =>
                        sizeof(char) * (one.Description.Length + one.Choices.Sum(static choice => 16L + choice.Length))
                    ),
                ];
            },
            cancellation
        );

    private static StoredSchema Get(ConfigState state, string application) =>
        StoredSchema.Find(state, application) ?? throw Unknown(application);

    /// <summary>The defaults serve any name, so a misspelt environment could pass.</summary>
    private static Scope Published(ConfigState state, string application, string environment)
    {
        environment = state.Spelled(application, environment);
        state.Rights.RequireSome(application, environment);
        Existence.RequireEnvironment(state, application, environment, "");
        return state.IsPublished(application, environment)
            ? new(application, environment)
            : throw Refusal.Of(
                ConfigErrorCode.UnknownEnvironment,
                $"Nothing is published in {application}/{environment}.",
                $"Publish it first: 'concord config publish {application}/{environment} -m REASON'.",
                "environment"
            );
    }

    private static ConfigException Unknown(string application) =>
        new(
            new ConfigError(
                ConfigErrorCode.UnknownSchema,
                $"'{application}' has no schema.",
                Field,
                $"Add one: concord schema put {application} --file schema.json"
            )
        );

    internal static SchemaFindings Check(
        ConfigState state,
        string application,
        ConfigSchema schema,
        bool opensSecrets = true
    )
    {
        var check = new SchemaCheck(schema, path => opensSecrets && state.Rights.MayReadSecrets(path));
        var byAccess = state
            .PublishedEnvironments(application)
            .Union(AffectedScopes.Environments(state, application))
            .SelectMany(environment => ReachedViews.In(new(application, environment), state))
            .Select(key => (Key: key, Layers: ViewLayers.Of(state, key)))
            .Where(static view => view.Layers.Layers.Count > 0)
            .ToLookup(
                view =>
                    view.Layers.Access.IsGrantedTo(state.Rights)
                    && state.Rights.MayReadSome(application, view.Key.Environment),
                static view => view.Key
            );
        var violations = byAccess[true].SelectMany(key => check.Of(state, ResolvedView.Of(state, key)));
        return Findings(violations, check, byAccess[true].Count(), byAccess[false].Count());
    }

    private static SchemaFindings Findings(
        IEnumerable<ViewViolation> found,
        SchemaCheck check,
        int checkedViews,
        int hiddenViews
    )
    {
        var violations = found.DistinctBy(static one => one.Identity).Take(ConfigLimits.ProblemsListed + 1).ToList();
        return new(
            [.. violations.Take(ConfigLimits.ProblemsListed)],
            More: violations.Count > ConfigLimits.ProblemsListed,
            checkedViews,
            hiddenViews + check.RestrictedViews
        );
    }

    private Task<T> ReadAsync<T>(
        string application,
        Func<ConfigState, string, T> read,
        CancellationToken cancellation
    ) =>
        store.ReadAsync(
            state =>
            {
                var name = ConfigNames.Application(application, Field);
                state.Rights.RequireSome(name, null);
                return read(state, name);
            },
            cancellation
        );

    /// <param name="plan">Gets the revision of the present schema, or 0.</param>
    private async Task<T> WriteAsync<T>(
        AuditEvent audit,
        Func<ConfigState, long, (T, Operation)> plan,
        CancellationToken cancellation
    )
    {
        var options = new UpdateOptions("The schema", ConfigLimits.EditAttempts, WorkClass.ConfigEdit, IsDryRun: false);
        return (await store.UpdateAsync(options, Attempt, cancellation)).Result;

        Update<T> Attempt(ConfigState state)
        {
            var right = state.Rights.ToUse(ConfigurationRight.Owner, audit.Target, "*");
            var key = StoredSchema.KeyOf(audit.Target);
            var revision = state.Store.Get(key)?.ModRevision ?? 0;
            var (result, write) = plan(state, revision);
            Operation[] writes = [write, new PutOperation(StoredSchema.ChangeKey, default)];
            return new(result, new([Unchanged.Key(key, revision)], writes, []), [right]) { Audit = audit };
        }
    }
}
