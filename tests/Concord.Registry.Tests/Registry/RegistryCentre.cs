using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry;
using Concord.Registry.Expiry;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Registry.Records;
using Concord.Registry.Views;
using Concord.Settings;
using Concord.Tests.Store;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Registry;

/// <summary>
/// The registry slice on a bare key space, without a log or a network. Leases end when the test says so.
/// </summary>
internal sealed class RegistryCentre : IAsyncDisposable
{
    private RegistryFollower? _follower;

    public RegistryCentre(ExpiryRules? rules = null, Func<TimeProvider, BareStore>? store = null)
    {
        Bare = store?.Invoke(Time) ?? new(Time);
        Store = new(TestAdmission.Create(), Bare);
        Writer = new(Store, Time);
        Metrics = new(Store);
        Hub = new(Store, Time);
        Sweeper = new(
            Store,
            Signals,
            rules ?? new(new ServerOptions().RegistryExpiryShare),
            Time,
            NullLogger<ExpirySweeper>.Instance,
            new(() => Hosts),
            Metrics
        );
    }

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UnixEpoch.AddDays(20_000));

    public BareStore Bare { get; }

    public RegistryStore Store { get; }

    public RegistryWriter Writer { get; }

    public RegistryHub Hub { get; }

    public RegistryMetrics Metrics { get; }

    public RegistrySignals Signals { get; } = new();

    public ExpirySweeper Sweeper { get; }

    /// <summary>The state of the hosts according to the gossip group.</summary>
    public HostView Hosts { get; set; } = HostView.Nothing;

    public void SayOfHosts(string dead = "", string alive = "") =>
        Hosts = new(Hosts.Version + 1, Names(dead), Names(alive));

    public bool Leads
    {
        get => Bare.Leads;
        set => Bare.Leads = value;
    }

    public KeySpaceView View => Bare.Keys;

    /// <summary>Called before each write; lets a test write something in between.</summary>
    public Action? BeforeApply
    {
        get => Bare.BeforeApply;
        set => Bare.BeforeApply = value;
    }

    public static Registration Instance(
        string service,
        string id,
        string zone = "",
        string version = "",
        InstanceState state = InstanceState.Passing,
        bool persistent = false,
        HealthCheck? check = null,
        params string[] tags
    ) =>
        new(service, id)
        {
            Endpoints = [new("default", "http", "10.0.0.1", 8080)],
            Zone = zone,
            Region = "",
            Version = version,
            Weight = RegistryLimits.WeightDefault,
            Tags = tags,
            Metadata = new Dictionary<string, string>(),
            State = state,
            Reason = "",
            Persistent = persistent,
            Check = check,
        };

    public Task<Registered> RegisterAsync(
        string service,
        string id,
        string zone = "",
        string version = "",
        InstanceState state = InstanceState.Passing,
        params string[] tags
    ) => Writer.RegisterAsync(Instance(service, id, zone, version, state, tags: tags), 0, 10, default);

    /// <summary>Stores many persistent instances in few writes, as any user could who may write keys.</summary>
    public async Task FillAsync(string service, int count)
    {
        foreach (var part in Enumerable.Range(0, count).Chunk(1000))
        {
            var puts = part.Select(n => new PutOperation(
                RegistryKeys.Instance(service, $"i{n}"),
                RegistryRecords.Encode(InstanceRecord.Of(Instance(service, $"i{n}", persistent: true), 1, 1))
            ));
            await Bare.ProposeAsync(new WriteCommand(new TransactionOperation([], [.. puts], [])), default);
        }
    }

    public RegistryInstance? Find(string service, string id) => Store.State().Instance(service, id);

    public static InstanceQuery Query(
        string service = "",
        string prefix = "",
        string tag = "",
        string zone = "",
        string version = "",
        bool healthy = false,
        params InstanceState[] states
    ) => InstanceQuery.From(service, prefix, tag.Length == 0 ? [] : [tag], zone, version, states, healthy, "");

    public ResolvedInstances Resolve(InstanceQuery query) => ResolvedInstances.Of(Store.State(), query);

    /// <summary>The ids of the matching instances, as <c>a b c</c>.</summary>
    public string Ids(InstanceQuery query) => string.Join(' ', Resolve(query).Instances.Select(one => one.Id));

    /// <summary>Ends the time to live of these instances.</summary>
    public void EndLeases(string service, params string[] ids) =>
        Bare.Apply(new LeaseExpireCommand([.. ids.Select(id => new LeaseId(Find(service, id)!.Lease))]));

    /// <summary>Changes users and rights as root.</summary>
    public void Change(params AuthChange[] changes)
    {
        foreach (var change in changes)
        {
            Assert.Equal(
                StoreError.None,
                Bare.Apply(new AuthCommand(change) { Caller = new("root", long.MaxValue) }).Error
            );
        }

        Bare.TellAuthChange();
    }

    public void Compact() => Bare.Apply(new CompactCommand(Bare.Keys.Revision));

    public async Task StartHubAsync()
    {
        _follower = new(Store, Hub, Signals, Time, NullLogger<RegistryFollower>.Instance);
        await _follower.StartAsync(default);
    }

    public async ValueTask DisposeAsync()
    {
        if (_follower is not null)
        {
            await _follower.StopAsync(default);
            _follower.Dispose();
        }

        Sweeper.Dispose();
        Hub.Dispose();
        Bare.Dispose();
    }

    private static HashSet<string> Names(string text) => [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
}
