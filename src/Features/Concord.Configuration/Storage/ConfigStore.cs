using Concord.Admission;
using Concord.Configuration.Encryption;
using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Configuration.Storage;

/// <summary>The store as the configuration centre uses it on behalf of one caller.</summary>
public sealed class ConfigStore : CallerStore
{
    private readonly ConfigCaches _caches;

    /// <summary>For the server itself.</summary>
    public ConfigStore(
        IStore store,
        AdmissionControl admission,
        Keyring? keyring = null,
        ILogger<SecretReads>? logger = null
    )
        : base(store, null, isServer: true)
    {
        Admission = admission;
        _caches = new() { Keyring = keyring ?? Keyring.Empty };
        SecretReads = new(store, logger ?? NullLogger<SecretReads>.Instance);
    }

    private ConfigStore(ConfigStore shared, Caller? caller)
        : base(shared.Store, caller, isServer: false) =>
        (Admission, _caches, SecretReads) = (shared.Admission, shared._caches, shared.SecretReads);

    public TimeProvider Time => Store.Time;

    public AdmissionControl Admission { get; }

    public SecretReads SecretReads { get; }

    internal Keyring Keyring => _caches.Keyring;

    /// <inheritdoc cref="ConfigCaches.ValueRead"/>
    internal void OnValueRead(Action<string> read) => _caches.ValueRead = read;

    /// <summary>The name of the user. Empty if there is none.</summary>
    public string User => Caller?.User ?? "";

    public bool IsOverQuota => Store is IStoreMaintenance { IsOverQuota: true };

    private Caller? ServerCaller => View().Auth.IsEnabled ? Mvcc.Auth.Caller.Server : null;

    /// <summary>The name of this member, for the list of instances.</summary>
    public string MemberName() => Store.Status.MemberName;

    public bool HasLeader() => Store.Status.HasLeader;

    /// <summary>It changes with each election.</summary>
    internal long Term() => Store.Status.Term;

    /// <summary>The store with the permissions, the work class and the memory account of one request.</summary>
    public ConfigStore For(RequestContext context) =>
        new(this, context.Caller) { Context = context, IsForPage = context.IsForPage };

    /// <summary>Call it for each answer that has the values of a view.</summary>
    public void NoteShown(Scope scope, long release, ShownSecrets? shown) =>
        SecretReads.Note(Caller, Context?.Address ?? "", scope, release, shown);

    /// <summary>What the caller may do in a state.</summary>
    /// <exception cref="ConfigException">The caller's credentials were rejected.</exception>
    public ConfigRights Rights(KeySpaceView view) =>
        Identify(view, out var rights) is not StoreError.None and var error ? throw ConfigRights.Refused(error)
        : rights is null ? ConfigRights.Everything
        : new(rights, User, view);

    /// <summary>Calls <paramref name="check"/> now, and after each change of users, permissions or shares.</summary>
    public Task FollowRightsAsync(StoreFollower follower, Action check, CancellationToken stopping)
    {
        var (gate, seen) = (new Lock(), Shares.RevisionIn(View()));
        return Task.WhenAll(
            follower.FollowAuthAsync(Check, stopping),
            follower.FollowAsync([new(KeyRange.Single(Shares.Key))], _ => CheckShares(), stopping)
        );

        // The start of a watch is a notice too, and a needless check makes Redis clients drop their copies.
        void CheckShares()
        {
            if (Shares.RevisionIn(View()) is var revision && revision != seen)
            {
                Check();
                seen = revision;
            }
        }

        void Check()
        {
            lock (gate)
            {
                check();
            }
        }
    }

    /// <inheritdoc cref="RequestContext.Retain{T}"/>
    public IEnumerable<T> Retain<T>(IEnumerable<T> items, Func<T, long> bytesOf, long earlier = 0) =>
        Context?.Retain(items, bytesOf, earlier) ?? items;

    /// <summary>The caller as the author of a change.</summary>
    /// <param name="author">The name that the request gives.</param>
    public Actor ActorOf(string author)
    {
        RequestText.CheckLength(author, ConfigLimits.AuthorCharacters, "author");
        return new(User, AuthorOf(author) is { Length: > 0 } known ? known : "anonymous");
    }

    public ConfigState State() => State(View());

    public ConfigState State(KeySpaceView view) => new(view, _caches, Rights(view));

    /// <param name="checkpoint">See <see cref="ConfigState.Checkpoint"/>.</param>
    public ConfigState State(KeySpaceView view, Action checkpoint) =>
        new(view, _caches, Rights(view)) { Checkpoint = checkpoint };

    /// <summary>Works on this member's present state under a permit. It does not wait for a leader.</summary>
    /// <param name="client">The fairness key of background work.</param>
    public Task<T> RunAsync<T>(
        WorkClass workClass,
        Func<ConfigState, T> work,
        CancellationToken cancellation,
        string? client = null
    ) => AdmitAsync(Freshness.Local, workClass, state => ValueTask.FromResult(work(state)), client, cancellation);

    /// <summary>Works on the newest state if this member can get it, and otherwise on its own.</summary>
    public Task<T> ReadAsync<T>(Func<ConfigState, T> work, CancellationToken cancellation) =>
        AdmitAsync(
            Freshness.NewestIfPossible,
            WorkClass.ConfigRead,
            state => ValueTask.FromResult(work(state)),
            null,
            cancellation
        );

    /// <summary>
    /// Plans a transaction from the newest state and commits it. After a conflict it is planned again, so every check
    /// sees what has come between.
    /// </summary>
    /// <returns>The result of the last plan, and the revision of its commit; 0 if nothing was written.</returns>
    public async Task<(T Result, long Revision)> UpdateAsync<T>(
        UpdateOptions options,
        Func<ConfigState, Update<T>> plan,
        CancellationToken cancellation
    )
    {
        for (var attempt = 0; attempt < options.Attempts; attempt++)
        {
            var (update, revision) = await AdmitAsync(Freshness.Newest, options.Work, PlanAsync, null, cancellation);
            if (update.Deferred is { } deferred)
            {
                Context?.ReleasePermit();
                update = await deferred();
                revision = await AdmitAsync(
                    Freshness.Local,
                    options.Work,
                    _ => TryCommitAsync(update),
                    null,
                    cancellation
                );
            }

            if (revision is { } committed)
            {
                return (update.Result, committed);
            }
        }

        throw new ConfigException(
            new ConfigError(
                ConfigErrorCode.Contention,
                $"{options.Subject} kept changing while this was written; {options.Attempts} attempts were made.",
                "",
                "Try again."
            )
        );

        async ValueTask<(Update<T>, long?)> PlanAsync(ConfigState state)
        {
            var update = plan(state);
            return (update, update.Deferred is null ? await TryCommitAsync(update) : null);
        }

        async ValueTask<long?> TryCommitAsync(Update<T> update)
        {
            var (_, transaction, rights) = update;
            if (options.IsDryRun || transaction is null)
            {
                return 0;
            }

            var written = await WriteAsync(transaction, rights, cancellation, update.Audit, update.Quota);
            return written.Result is TransactionResult { Succeeded: true } ? written.Revision : null;
        }
    }

    /// <summary>Runs a transaction. Returns its revision, or null if a comparison failed.</summary>
    /// <param name="required">The rights that the caller needs. They are checked again when the write is
    /// applied.</param>
    /// <exception cref="ConfigException">The caller no longer has the rights.</exception>
    public ValueTask<long?> TryWriteAsync(
        TransactionOperation transaction,
        IReadOnlyList<RequiredRight> required,
        CancellationToken cancellation
    ) => TryWriteAsync(transaction, required, null, cancellation);

    /// <summary>The same, with an entry for the audit log.</summary>
    public async ValueTask<long?> TryWriteAsync(
        TransactionOperation transaction,
        IReadOnlyList<RequiredRight> required,
        AuditEvent? audit,
        CancellationToken cancellation
    )
    {
        var result = await WriteAsync(transaction, required, cancellation, audit);
        return result.Result is TransactionResult { Succeeded: true } ? result.Revision : null;
    }

    /// <summary>Runs an operation that has nothing to compare.</summary>
    public async ValueTask<CommandResult> WriteAsync(
        Operation operation,
        IReadOnlyList<RequiredRight> required,
        CancellationToken cancellation,
        AuditEvent? audit = null,
        QuotaRule quota = QuotaRule.Enforced
    )
    {
        var command = new WriteCommand(operation)
        {
            Caller = IsServer ? ServerCaller : Requiring(Rights(View()).AsGranted(required)),
            Audit = audit?.By(Context),
            IsBulk = true,
        };
        var result = quota switch
        {
            QuotaRule.Exempt => await Store.ProposeAnywayAsync(command, cancellation),
            QuotaRule.Overdraft => await Store.ProposeOverQuotaAsync(command, cancellation),
            _ => await Store.ProposeAsync(command, cancellation),
        };
        Context?.HasWritten |= result is { IsOk: true, Result: not TransactionResult { Succeeded: false } };
        return result.Error switch
        {
            StoreError.None => result,
            StoreError.PermissionDenied or StoreError.UserEmpty or StoreError.AuthOldRevision =>
                throw ConfigRights.Refused(result.Error),
            var error => throw new InvalidOperationException($"The store refused a write: {error}."),
        };
    }

    /// <summary>Drops the replaced and deleted values of the whole key space, in the name of the server.</summary>
    public async Task CompactAsync(CancellationToken cancellation)
    {
        var result = await Store.ProposeAsync(
            new CompactCommand(View().Revision) { Caller = ServerCaller },
            cancellation
        );
        if (result.Error is not (StoreError.None or StoreError.Compacted))
        {
            throw new InvalidOperationException($"The store refused a compaction: {result.Error}.");
        }
    }

    /// <summary>
    /// Catches up, acquires a permit, takes the view and works, in this order. So no permit is held while waiting for a
    /// leader, and queued work retains no values that the store has dropped.
    /// </summary>
    /// <remarks>
    /// The permit of the endpoint's own work class stays with the request, because the response is built under it too.
    /// </remarks>
    private async Task<T> AdmitAsync<T>(
        Freshness freshness,
        WorkClass workClass,
        Func<ConfigState, ValueTask<T>> work,
        string? client,
        CancellationToken cancellation
    )
    {
        // A request holds one permit at a time, so work classes cannot deadlock.
        Context?.ReleasePermit();
        if (freshness == Freshness.Newest)
        {
            await CatchUpAsync(cancellation);
        }
        else if (freshness == Freshness.NewestIfPossible)
        {
            await TryCatchUpAsync(cancellation);
        }

        if (Context?.Work == workClass)
        {
            await Context.AdmitAsync();
            return await work(State(View(), Context.Deadline.Check));
        }

        client ??= workClass.Fairness == Fairness.User && User.Length > 0 ? User : Context?.Address ?? "";
        using var permit = await Admission.Scheduler(workClass).AcquireAsync(client, cancellation);
        return await work(State(View(), permit.Deadline.Check));
    }

    private enum Freshness
    {
        Local,
        NewestIfPossible,
        Newest,
    }
}
