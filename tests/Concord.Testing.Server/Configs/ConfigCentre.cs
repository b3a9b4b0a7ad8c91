using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Encryption;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;
using Concord.Tests.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Configs;

/// <summary>The configuration slice on a bare key space, without a log or a network.</summary>
internal sealed class ConfigCentre : IAsyncDisposable
{
    private readonly BareStore _store;
    private ConfigStoreFollower? _follower;

    public ConfigCentre()
    {
        _store = new(Time);
        Admission = new(Time, StoreException.Overloaded);
        Store = new(_store, Admission, new(() => MasterKeys, Time));
        Drafts = new(Store, Time);
        Releases = new(Store, Time, NullLogger<ConfigReleases>.Instance);
        Hub = new(Store, Time);
        Reader = new(Store, Hub);
    }

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UnixEpoch.AddDays(20_000));

    public AdmissionControl Admission { get; }

    public IReadOnlyList<IMasterKey> MasterKeys { get; set; } = LocalMasterKey.Parse(LocalMasterKey.Generate(), "");

    public ConfigStore Store { get; }

    public BareStore Bare => _store;

    public ConfigDrafts Drafts { get; }

    public ReleaseHistory History => new(Store);

    public ConfigReleases Releases { get; }

    public ConfigReader Reader { get; }

    public ConfigHub Hub { get; }

    public long Revision => Keys.Revision;

    /// <summary>
    /// The old state that this member sees until it asks for the newest one. Null if the member is up to date.
    /// </summary>
    public KeySpaceView? Lagging
    {
        get => _store.Lagging;
        set => _store.Lagging = value;
    }

    /// <summary>The newest state cannot be read, because there is no leader.</summary>
    public bool IsWithoutLeader
    {
        get => _store.IsWithoutLeader;
        set => _store.IsWithoutLeader = value;
    }

    public KeySpaceView Keys => _store.Keys;

    /// <inheritdoc cref="BareStore.BeforeLook"/>
    public Action? BeforeLook
    {
        get => _store.BeforeLook;
        set => _store.BeforeLook = value;
    }

    /// <summary>Called before each write; lets a test write something in between.</summary>
    public Action? BeforeApply
    {
        get => _store.BeforeApply;
        set => _store.BeforeApply = value;
    }

    /// <summary>APP/ENV[/NAME][@labels], as people write it.</summary>
    public static ConfigPath Path(string text)
    {
        var (place, labels) = text.Split('@') is [var before, var after] ? (before, after) : (text, "");
        var parts = place.Split('/');
        return ConfigPath.From(
            parts[0],
            parts[1],
            parts.Length > 2 ? parts[2] : "",
            Labels.Parse(labels, "selector").Items,
            "id"
        );
    }

    public static ReleaseTarget Target(string text, long? expected = null)
    {
        var parts = text.Split('/');
        return ReleaseTarget.From(parts[0], parts[1], parts.Length > 2 ? parts[2] : "", [], expected);
    }

    public static ViewKey Key(string application, string environment, string labels = "", params string[] names) =>
        ViewKey.From(application, environment, names, Labels.Parse(labels, "label").Items, "view");

    public static ViewKey Key(string application, string environment, string labels, long release) =>
        ViewKey.From(application, environment, [], Labels.Parse(labels, "label").Items, "view", release);

    /// <summary>Publishes through another member, which shares the data but not the queues.</summary>
    public Task<ReleaseOutcome> PublishElsewhereAsync(string target) =>
        new ConfigReleases(OtherMember(), Time, NullLogger<ConfigReleases>.Instance).PublishAsync(
            [Target(target)],
            new("ann", ""),
            default
        );

    public ConfigStore OtherMember() => new(_store, new(Time, StoreException.Overloaded));

    public Task<StoredDraft> PutAsync(string path, ConfigFormat format, string content, string author = "ann") =>
        Drafts.PutAsync(Path(path), new ConfigDocument(format, content), author, default);

    public Task<StoredDraft> PutAsync(string path, string properties) =>
        PutAsync(path, ConfigFormat.Properties, properties);

    public Task<StoredDraft> PutSecretAsync(string path, string key, string value) =>
        Drafts.EditAsync(Path(path), [new(key, value)], [], null, "ann", default, marks: new([key], []));

    public Task<ReleaseOutcome> PublishAsync(params string[] targets) =>
        Releases.PublishAsync(targets.Select(target => Target(target)).ToList(), new("ann", ""), default);

    public async Task<ReleaseOutcome> ReleaseAsync(string path, string properties)
    {
        await PutAsync(path, properties);
        return await PublishAsync(string.Join('/', path.Split('@')[0].Split('/')[..2]));
    }

    public ResolvedView View(string application, string environment, string labels = "", params string[] names) =>
        ResolvedView.Of(Store.State(), Key(application, environment, labels, names));

    public string Settings(string application, string environment, string labels = "", params string[] names) =>
        string.Join(
            ' ',
            View(application, environment, labels, names).Settings.Select(setting => $"{setting.Key}={setting.Value}")
        );

    /// <summary>The reader for a client whose lists and views are charged to a budget.</summary>
    public ConfigReader ReaderFor(MemoryBudget budget, string address) =>
        Reader.For(new(Admission) { Address = address, Memory = budget.Open(address) });

    public Task<ViewSubscription> SubscribeAsync(
        WatchConnection connection,
        int number,
        ViewKey key,
        InstanceIdentity? instance = null
    ) => Reader.SubscribeAsync(connection, number, new(key, instance), ResumePoint.Nothing, default);

    /// <summary>Does the work of the feed, for a hub that was not started.</summary>
    public Task RefreshAsync() => Hub.RefreshAsync(new(Revision, []) { IsReset = true });

    /// <summary>Takes all permits of a class.</summary>
    public async Task<FairScheduler> OccupyAsync(WorkClass work)
    {
        var scheduler = Admission.Scheduler(work);
        for (var i = 0; i < scheduler.Class.Concurrency; i++)
        {
            await scheduler.OccupyAsync("others", default);
        }

        return scheduler;
    }

    /// <summary>Calls back in the middle of each resolution and search, with each value.</summary>
    public void OnValue(Action<string> seen) => Store.OnValueRead(seen);

    public async Task StartHubAsync()
    {
        _follower = new(Store, Hub, NullLogger<ConfigStoreFollower>.Instance);
        await _follower.StartAsync(default);
    }

    public async ValueTask DisposeAsync()
    {
        if (_follower is not null)
        {
            await _follower.StopAsync(default);
            _follower.Dispose();
        }

        Hub.Dispose();
        _store.Dispose();
    }

    /// <summary>Writes directly to the store, as any user can who may write keys.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        Assert.True((await _store.ProposeAsync(new WriteCommand(new PutOperation(key, value)), default)).IsOk);
}
