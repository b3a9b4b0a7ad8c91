using Concord.Admission;
using Concord.Connectors;
using Concord.Mirrors;
using Concord.Tests.Client;
using Concord.Tests.Configs;

namespace Concord.Tests.Mirrors;

/// <summary>One release can make many mirrors large, and they must not all have their copies at once.</summary>
public sealed class MirrorPermitTests
{
    private static readonly string Large = string.Join('\n', Enumerable.Range(0, 3000).Select(static i => $"k{i}=1"));

    private readonly AdmissionControl _admission = TestAdmission.Create();
    private readonly FairScheduler _writing;

    public MirrorPermitTests() => _writing = _admission.Scheduler(WorkClass.MirrorWrite with { Concurrency = 1 });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_mirror_waits_for_a_permit_and_a_small_one_does_not(bool wasSmall)
    {
        await using var centre = new ConfigCentre();
        await using var store = new MemoryStore();
        var writer = Writer(centre, store);
        await _writing.OccupyAsync("other", default);
        if (wasSmall)
        {
            await centre.ReleaseAsync("orders/prod", "a=1");
            await writer.WriteAsync(false, default).WaitAsync(Wait.Bound);
        }

        await centre.ReleaseAsync("orders/prod", Large);
        var writing = writer.WriteAsync(wasSmall, default);
        await Wait.UntilAsync(() => writing.IsCompleted || _writing.HasWaitingBesides("other"), "it waits");
        Assert.False(writing.IsCompleted);
        Assert.Equal(wasSmall ? 1 : 0, store.Settings?.Values.Count ?? 0);

        _writing.Vacate();
        await writing.WaitAsync(Wait.Bound);
        Assert.Equal(3000, store.Settings!.Values.Count);
        Assert.False(store.KeepsRead);
    }

    [Fact]
    public async Task A_mirror_that_has_failed_leaves_the_permits_to_healthy_ones()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", Large);
        await using var store = new MemoryStore { IsAway = true };
        var writer = Writer(centre, store);
        await Assert.ThrowsAsync<MirrorException>(() => writer.WriteAsync(false, default));

        await _writing.OccupyAsync("other", default).WaitAsync(Wait.Bound);
        store.IsAway = false;
        await writer.WriteAsync(false, default).WaitAsync(Wait.Bound);

        Assert.NotNull(store.Settings);
    }

    [SystemTest]
    [Theory]
    [InlineData("redis", 4, 100_000)]
    [InlineData("redis", 4000, 1)]
    [InlineData("etcd", 4, 100_000)]
    [InlineData("etcd", 4000, 1)]
    [InlineData("zookeeper", 4, 100_000)]
    [InlineData("zookeeper", 4000, 1)]
    public async Task A_small_mirror_needs_a_permit_to_read_a_store_that_holds_much(string kind, int count, int length)
    {
        await using var real = await RealStore.StartAsync(kind, kind == "etcd" ? ["--max-txn-ops", "5000"] : []);
        await using var other = MirrorStores.Open(real.Url, "orders");
        var much = Enumerable.Range(0, count).ToDictionary(static i => $"k{i}", _ => new string('x', length));
        await other.ReplaceAsync(new(1, "here/orders/prod", much));
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1");
        await using var store = MirrorStores.Open(real.Url, "orders");
        await _writing.OccupyAsync("other", default);

        var writing = Writer(centre, store).WriteAsync(true, default);
        await Wait.UntilAsync(() => writing.IsCompleted || _writing.HasWaitingBesides("other"), "it waits");

        // The read without a permit had this limit, and the store is beyond it.
        other.Limit = store.Limit;
        Assert.True((await Assert.ThrowsAsync<MirrorException>(() => other.ReadAsync(default))).IsTooLarge);
        _writing.Vacate();
        await writing.WaitAsync(Wait.Bound);
        Assert.Equal("a", Assert.Single(await other.ReadValuesAsync(default)).Key);
    }

    [SystemTest]
    [Fact]
    public async Task The_paths_of_nodes_count_for_the_limit_of_a_read()
    {
        await using var real = await RealStore.StartAsync("zookeeper");
        await using var store = MirrorStores.Open(real.Url, "orders");
        var parent = new string('p', 6000);
        var values = Enumerable.Range(0, 100).ToDictionary(i => $"{parent}/{i}", static _ => "1");
        await store.ReplaceAsync(new(1, "here/orders/prod", values));

        store.Limit = ReadLimit.Small;

        Assert.True((await Assert.ThrowsAsync<MirrorException>(() => store.ReadAsync(default))).IsTooLarge);
    }

    private MirrorWriter Writer(ConfigCentre centre, IMirrorStore store) =>
        new(
            centre.Reader,
            "here",
            new("redis://store", "orders", "prod", "orders", ":", Replaces: false),
            store,
            _admission
        );

    private sealed class MemoryStore : IMirrorStore
    {
        public MirroredSettings? Settings { get; private set; }

        public ReadLimit Limit { get; set; } = ReadLimit.Full;

        public bool KeepsRead { get; private set; }

        public bool IsAway { get; set; }

        public Task<IReadOnlyDictionary<string, string>> ReadValuesAsync(CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<MirroredSettings?> ReadAsync(CancellationToken cancellation)
        {
            KeepsRead = true;
            return IsAway ? throw new MirrorException("It is away.", "Wait.") : Task.FromResult(Settings);
        }

        public Task<bool> TryReplaceAsync(MirroredSettings settings, CancellationToken cancellation)
        {
            Settings = settings;
            return Task.FromResult(true);
        }

        public ValueTask ForgetAsync()
        {
            KeepsRead = false;
            return default;
        }

        public ValueTask DisposeAsync() => default;
    }
}
