using Concord.Mirrors;
using Concord.Server.Mirrors;
using Concord.Tests.Client;
using Concord.Tests.Configs;

namespace Concord.Tests.Mirrors;

/// <summary>One release can make many mirrors large, and they must not all have their copies at once.</summary>
public sealed class MirrorPlacesTests
{
    private static readonly string Large = string.Join('\n', Enumerable.Range(0, 3000).Select(static i => $"k{i}=1"));

    private readonly MirrorPlaces _places = new(1);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_large_mirror_waits_for_a_place_and_a_small_one_does_not(bool wasSmall)
    {
        await using var centre = new ConfigCentre();
        await using var store = new MemoryStore();
        var writer = Writer(centre, store);
        await _places.Large.EnterAsync("other", default);
        if (wasSmall)
        {
            await centre.ReleaseAsync("orders/prod", "a=1");
            await writer.WriteAsync(false, default).WaitAsync(Wait.Bound);
        }

        await centre.ReleaseAsync("orders/prod", Large);
        var writing = writer.WriteAsync(wasSmall, default);
        await Wait.UntilAsync(() => writing.IsCompleted || _places.Large.HasWaitingBesides("other"), "it waits");
        Assert.False(writing.IsCompleted);
        Assert.Equal(wasSmall ? 1 : 0, store.Settings?.Values.Count ?? 0);

        _places.Large.Leave();
        await writing.WaitAsync(Wait.Bound);
        Assert.Equal(3000, store.Settings!.Values.Count);
        Assert.False(store.KeepsRead);
    }

    [Fact]
    public async Task A_mirror_that_has_failed_leaves_the_places_to_healthy_ones()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", Large);
        await using var store = new MemoryStore { IsAway = true };
        var writer = Writer(centre, store);
        await Assert.ThrowsAsync<MirrorException>(() => writer.WriteAsync(false, default));

        await _places.Large.EnterAsync("other", default).WaitAsync(Wait.Bound);
        store.IsAway = false;
        await writer.WriteAsync(false, default).WaitAsync(Wait.Bound);

        Assert.NotNull(store.Settings);
    }

    private MirrorWriter Writer(ConfigCentre centre, IMirrorStore store) =>
        new(
            centre.Store,
            "here",
            new("redis://store", "orders", "prod", "orders", ":", Replaces: false),
            store,
            _places
        );

    private sealed class MemoryStore : IMirrorStore
    {
        public MirroredSettings? Settings { get; private set; }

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
