using Concord.Admission;
using Concord.Configuration.Drafts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The one way to read configuration, with the rights of one caller. It decides how fresh a read is and which permit it
/// takes. Every view passes the stages of <see cref="ViewResolver"/>.
/// </summary>
/// <remarks>
/// A single read catches up with the leader first. Without a leader it serves this member's state, because services
/// must be able to start during an outage. A subscription catches up only if it has a reason to.
/// </remarks>
public sealed class ConfigReader(ConfigStore store, ConfigHub hub)
{
    /// <summary>
    /// About 2,500 usual settings. The response for a larger view takes so much memory that even a cache hit needs a
    /// permit.
    /// </summary>
    private const int SmallViewBytes = 1 << 20;

    private const string SubscribeField = "subscribe.view";

    private static readonly TimeSpan ReadListedFor = TimeSpan.FromMinutes(5);

    /// <summary>For background work that follows all configurations. It is not filtered by rights.</summary>
    public ConfigFeed Feed => new(store);

    public ConfigReader For(RequestContext request) => new(store.For(request), hub);

    /// <summary>The effective configuration, with its layers. Its key has only the labels that matter.</summary>
    /// <exception cref="ConfigException">There is no such view, or the caller may not read it.</exception>
    public async Task<ResolvedView> GetAsync(ConfigQuery query, CancellationToken cancellation)
    {
        var isNewest = await store.TryCatchUpAsync(cancellation);
        var view = Cached()
            ?? await ReadViewAsync(
                query,
                isNewest,
                state => hub.Resolver.Get(state, query, "view").Delivered,
                cancellation
            );
        store.NoteShown(query.Key.Scope, view.Release, view.Access.Shown);
        return view;

        ResolvedView? Cached() =>
            hub.Resolver.TryGet(store.State(), query) is { HeldBytes: <= SmallViewBytes } hit ? hit.Delivered : null;
    }

    /// <summary>As <see cref="GetAsync(ConfigQuery, CancellationToken)"/>, for a caller that may be a person.</summary>
    /// <param name="revealedKey">If it is not empty, only the secrets at and below this key are revealed.</param>
    public async Task<ResolvedView> GetAsync(
        ConfigQuery query,
        SecretAccess secrets,
        CancellationToken cancellation,
        string revealedKey = ""
    )
    {
        if (secrets == SecretAccess.Deliver)
        {
            return await GetAsync(query, cancellation);
        }

        Explanation.CheckPrefix(revealedKey);
        var view = await ReadViewAsync(query, await store.TryCatchUpAsync(cancellation), Read, cancellation);
        foreach (
            var entry in view.Access.Shown is { } shown
                ? SecretReads.EntriesOf(query.Key.Scope, view.Release, shown)
                : []
        )
        {
            await store.RecordAsync(entry, cancellation);
        }

        return view;

        ResolvedView Read(ConfigState state) =>
            secrets == SecretAccess.Reveal
                ? hub.Resolver.Get(state, query, "view").Stored.Revealed(state, revealedKey)
                : Inspect(state, query);
    }

    /// <inheritdoc cref="LocalView"/>
    public async Task<LocalView> GetWithAsync(
        ViewKey key,
        LocalValues local,
        string knownSources,
        CancellationToken cancellation
    )
    {
        var isNewest = await store.TryCatchUpAsync(cancellation);
        var found = await ReadViewAsync(
            new(key),
            isNewest,
            state => LocalView.Of(state, key, local, knownSources),
            cancellation
        );
        if (found.View is { } view)
        {
            store.NoteShown(key.Scope, view.Release, view.Access.Shown);
        }

        return found;
    }

    /// <summary>
    /// The view in this member's present state, for the server's own use. Callers that miss the cache at the same time
    /// share one resolution.
    /// </summary>
    /// <exception cref="ConfigException">There is no such view, or it cannot be resolved.</exception>
    public ValueTask<ResolvedView> GetLocalAsync(ConfigQuery query, CancellationToken cancellation) =>
        GetSharedAsync(query, ResumePoint.Nothing, static view => view.Delivered, cancellation);

    /// <summary>
    /// The view after publishing a draft, with masks. Null without a draft that may be read and could be published.
    /// </summary>
    public Task<ResolvedView?> GetDraftedAsync(ConfigPath path, ViewKey key, CancellationToken cancellation) =>
        store.ReadAsync(
            state =>
            {
                var spelled = state.Spelled(path);
                if (!state.Rights.MayReadDraft(spelled) || state.Draft(spelled) is not { } draft)
                {
                    return null;
                }

                // The draft may be older than a release, such as one that has turned a flag off.
                if (DraftRebase.Of(state, draft) is not { Collisions.Count: 0 } rebased)
                {
                    return null;
                }

                var view = ResolvedView.Of(state.With([new(spelled, rebased.Document)]), key);
                view.Access.Require(state.Rights);
                return view;
            },
            cancellation
        );

    /// <summary>One configuration as it is written: what is published, and its draft.</summary>
    /// <param name="release">The document after this release. 0 is the newest.</param>
    public Task<StoredConfiguration> GetDocumentAsync(ConfigPath path, long release, CancellationToken cancellation) =>
        store.ReadAsync(state => StoredConfiguration.Of(state, path, release), cancellation);

    public Task<(IReadOnlyList<ApplicationEntry> Applications, string Next)> ListApplicationsAsync(
        Page page,
        CancellationToken cancellation,
        bool withDeleted = false
    ) => store.ReadAsync(state => ConfigLists.Applications(store, state, page, withDeleted), cancellation);

    /// <param name="environment">Null is every environment.</param>
    /// <param name="release">The state after this release, without drafts. 0 is the present state with drafts.</param>
    public Task<(IReadOnlyList<ConfigurationEntry> Configurations, string Next)> ListConfigurationsAsync(
        string application,
        string? environment,
        Page page,
        CancellationToken cancellation,
        long release = 0
    ) =>
        store.ReadAsync(
            state => ConfigLists.Configurations(store, state, application, environment, page, release),
            cancellation
        );

    /// <inheritdoc cref="ConfigSearch"/>
    public async Task<(IReadOnlyList<FoundSetting> Found, bool More)> SearchAsync(
        string text,
        int limit,
        CancellationToken cancellation
    )
    {
        var search = ConfigSearch.From(text, limit);
        await store.TryCatchUpAsync(cancellation);
        return await store.RunAsync(WorkClass.ConfigSearch, search.Run, cancellation);
    }

    /// <summary>Shows where each key comes from, and which values it hides.</summary>
    /// <param name="prefix">
    /// A key in ':' or '.' form. It selects that key and the keys below it. Empty selects every key.
    /// </param>
    public async Task<Explanation> ExplainAsync(
        ConfigQuery query,
        string prefix,
        SettingsPage page,
        CancellationToken cancellation,
        bool withDetails = false
    )
    {
        Explanation.CheckPrefix(prefix);
        return await ReadViewAsync(query, await store.TryCatchUpAsync(cancellation), Explain, cancellation);

        Explanation Explain(ConfigState state)
        {
            var explanation = Explanation.Of(state, Inspect(state, query), prefix, page);
            return withDetails ? explanation.WithDetails(state, new(state, query)) : explanation;
        }
    }

    /// <summary>
    /// A long poll: returns the view as soon as its version differs from the known one, and otherwise after the wait or
    /// when its rollout completes. It has the errors of <see cref="SubscribeAsync"/>, and holds no permit while it
    /// waits. The instance of the query is listed, and can be a canary.
    /// </summary>
    public async Task<ResolvedView> PollAsync(ConfigQuery query, Poll poll, CancellationToken cancellation) =>
        (await PollEventAsync(query, poll, cancellation)).Present.View;

    /// <summary>As <see cref="PollAsync"/>, with the encodings that all subscribers of the view share.</summary>
    public Task<PollResult> PollEventAsync(ConfigQuery query, Poll poll, CancellationToken cancellation) =>
        new LongPoll(this, store, hub, query, poll).RunAsync(cancellation);

    /// <summary>As <see cref="PollAsync"/>, without a time limit.</summary>
    public Task<ResolvedView> WaitForChangeAsync(
        ConfigQuery query,
        ResumePoint known,
        CancellationToken cancellation
    ) => PollAsync(query, new(known, Timeout.InfiniteTimeSpan), cancellation);

    /// <summary>
    /// Lists the instance of a query for some minutes after it has read a view. It is never chosen as a canary, because
    /// it may not read again.
    /// </summary>
    public void NoteRead(ConfigQuery query, ResolvedView view) =>
        NoteRead(query, store.User, view.Version, view.Release);

    /// <summary>The same, for a protocol that checks rights itself.</summary>
    /// <param name="isConnected">The instance stays listed while this is true.</param>
    public void NoteRead(ConfigQuery query, string user, string version, long release, Func<bool>? isConnected = null)
    {
        if (query.Instance is not { } instance)
        {
            return;
        }

        var now = store.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var key = new SubscriberKey(user, instance.Id, query.Key);
        var earlier = hub.Reads.Find(key);
        var status = new InstanceStatus(instance, query.Key, version, release, version, release, 0, "", 0)
        {
            User = user,
            PolledUntilUnixMs = now,
            Parts = query.Parts.Union(earlier?.Status.Parts ?? NamedParts.None),
        };
        var since = earlier?.ConnectedUnixMs ?? now;
        var read = new ConnectedInstance(status, query.Key.Labels, since, 0, store.MemberName());
        hub.Reads.Keep(key, read, read.AnswerBytes, ReadListedFor, isConnected);
        hub.Pushes.News.Tell();
    }

    /// <summary>Begins to follow a view. The first event is being sent when this completes.</summary>
    /// <param name="connection">A connection that was added to the hub.</param>
    /// <param name="known">What the client holds. A member that is behind it catches up before it answers.</param>
    /// <exception cref="ConfigException">There is no such view, or the caller may not see it. If a member that may be
    /// behind cannot find out, the code is <see cref="ConfigErrorCode.NoLeader"/>. That ends only this subscription,
    /// because the client needs its other views while no member has a leader.</exception>
    /// <exception cref="StoreException">The client has something newer, and without a leader this member cannot catch
    /// up. The client keeps what it has and asks another member.</exception>
    public async Task<ViewSubscription> SubscribeAsync(
        WatchConnection connection,
        int number,
        ConfigQuery query,
        ResumePoint known,
        CancellationToken cancellation
    )
    {
        if (!store.HasLeader())
        {
            // A program that reads only its first answer must be able to prefer another member.
            store.Context?.IsBehind = true;
        }

        var before = Position();
        bool? isNewest = known.Revision > before.Revision ? await CatchUpAsync() : null;
        try
        {
            try
            {
                return await GetSharedAsync(query, known, Join, cancellation);
            }
            catch (ConfigException) when (isNewest is null)
            {
                // The view may have been published, or the right granted, through another member a moment ago.
                isNewest = await CatchUpAsync();
                if (Position() == before)
                {
                    throw;
                }
            }

            return await GetSharedAsync(query, known, Join, cancellation);
        }
        catch (ConfigException) when (IsBehindClient())
        {
            throw StoreFailures.BehindClient();
        }
        catch (ConfigException e) when (isNewest == false && Existence.NeedsNewestState(e.Error))
        {
            throw Existence.Uncertain(query.Key, e.Error);
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.PermissionDenied && query.Instance is { } named)
        {
            var mayBeNew = store.State().Rights.MayReadSome(query.Key.Application, query.Key.Environment);
            var polled = hub.Polls.Find(new(store.User, named.Id, query.Key));
            hub.Absent.Refused(store.User, query, e.Error.Message, polled, mayBeNew);
            throw;
        }

        ValueTask<bool> CatchUpAsync() => hub.CatchUp.TryCatchUpAsync(store, cancellation);

        // A client that is ahead of the leader has followed another store, which this one has replaced.
        bool IsBehindClient() => isNewest == false && known.Revision > before.Revision;

        ViewSubscription Join(CachedView view) =>
            IsBehindClient() && query.VersionOf(view.Delivered) != known.Version
                ? throw StoreFailures.BehindClient()
                : hub.Join(connection, number, query, known.Version, view, store);
    }

    /// <summary>Takes the answer of an instance to a <see cref="WatchEvent.Question"/>. Any member takes it.</summary>
    /// <param name="accepted">Null if the instance cannot tell.</param>
    public void Answer(string id, bool? accepted, string reason) =>
        hub.Questions.Answer(
            store.User,
            new(id, accepted, reason[..Math.Min(reason.Length, ConfigLimits.ReasonCharacters)])
        );

    /// <summary>Says that a subscriber over HTTP has ended on purpose. Any member takes it.</summary>
    public void SayGoodbye(ViewKey view, InstanceIdentity instance)
    {
        store.State().Rights.RequireSomeView(view.Application, view.Environment);
        var key = new SubscriberKey(store.User, instance.Id, view);
        if (hub.Polls.Find(key) is { } polled)
        {
            // Only its last poll knows what the instance has applied or rejected.
            hub.Absent.Ended(polled, reason: null);
        }

        hub.Absent.Left(store.User, new(view, instance));
        hub.Polls.Drop(key);
    }

    /// <summary>Reads from a state that the caller has chosen, such as that of a transaction.</summary>
    /// <param name="deadline">That of the caller's permit.</param>
    public ConfigSnapshot At(KeySpaceView state, WorkDeadline deadline) =>
        new(store.State(state, deadline.Check), hub.Resolver);

    /// <summary>The environment that a migration has given to the instances in a namespace of Nacos.</summary>
    public string? EnvironmentOfInstances(string space) => store.State().ForeignNames.EnvironmentOfInstances(space);

    /// <summary>A linearizable read for background work, which must never use an old state.</summary>
    /// <param name="client">The fairness key for the permit under which <paramref name="read"/> runs.</param>
    /// <exception cref="StoreException">This member cannot get the newest state.</exception>
    public async ValueTask<T> ReadNewestAsync<T>(
        string client,
        Func<ConfigSnapshot, T> read,
        CancellationToken cancellation
    )
    {
        await store.Read(cancellation);
        return await store.RunAsync(
            WorkClass.ConfigRefresh,
            state => read(new(state, hub.Resolver)),
            cancellation,
            client
        );
    }

    private ResolvedView Inspect(ConfigState state, ConfigQuery query)
    {
        Existence.RequireView(state, query.Key, "view");
        return hub.Resolver.Inspect(state, new(state, query));
    }

    private async ValueTask<T> ReadViewAsync<T>(
        ConfigQuery query,
        bool isNewest,
        Func<ConfigState, T> read,
        CancellationToken cancellation
    )
    {
        try
        {
            return await store.RunAsync(WorkClass.ConfigRead, read, cancellation);
        }
        catch (ConfigException e)
            when (!isNewest && store.Context?.IsForPage != true && Existence.NeedsNewestState(e.Error))
        {
            // A page says itself that its server has no leader.
            throw Existence.Uncertain(query.Key, e.Error);
        }
    }

    private async ValueTask<T> GetSharedAsync<T>(
        ConfigQuery query,
        ResumePoint known,
        Func<CachedView, T> join,
        CancellationToken cancellation
    )
    {
        try
        {
            return await hub.Resolver.GetSharedAsync(store, query, SubscribeField, known.Version, join, cancellation);
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.SecretsUnavailable)
        {
            // With this code, released clients and agents keep their settings and try another member.
            throw new ConfigException(e.Error with { Code = ConfigErrorCode.NoLeader }, e);
        }
        catch (Exception reason) when (reason is not (ConfigException or StoreException or OperationCanceledException))
        {
            // The other views of the connection must not end because of it.
            hub.Failed?.Invoke(query.Key, reason);
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.Unreadable,
                    $"{query.Key.Application}/{query.Key.Environment} cannot be resolved.",
                    SubscribeField,
                    "The server's log names the stored data that it cannot read."
                )
            );
        }
    }

    /// <summary>Changes of users and rights do not raise the revision.</summary>
    private (long Revision, long AuthChanges) Position()
    {
        var view = store.View();
        return (view.Revision, view.Auth.Changes);
    }
}
