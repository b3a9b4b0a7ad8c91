using Concord.Server.Registry;
using Concord.Server.Registry.Records;
using Concord.Server.Registry.Views;
using Concord.Store;
using Concord.Tests.Client;

namespace Concord.Tests.Registry;

/// <summary>Decoded records are several times as large as the stored ones, which the quota counts.</summary>
public sealed class RegistryRoomTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task A_full_registry_refuses_new_instances_and_keeps_serving_the_known_ones()
    {
        var writer = new RegistryWriter(_centre.Store, _centre.Time) { Room = new(20_000, _centre.Time) };
        var first = await RegisterAsync(writer, "first");

        var refusal = await Assert.ThrowsAsync<StoreException>(async () =>
        {
            for (var i = 0; i < 20; i++)
            {
                await RegisterAsync(writer, $"i{i}");
            }
        });

        Assert.Equal(StoreFailure.TooManyRequests, refusal.Failure);
        var again = await RegisterAsync(writer, "first");
        Assert.NotEqual(first.Generation, again.Generation);
        await writer.DeregisterAsync("web", "first", again.Generation, default);
        _centre.Time.Advance(TimeSpan.FromSeconds(1));
        await RegisterAsync(writer, "new");
    }

    [Fact]
    public async Task A_replaced_record_leaves_the_cache_before_it_leaves_the_history()
    {
        await RegisterAsync(_centre.Writer, "a");
        await _centre.StartHubAsync();
        var stored = _centre.Store.View().Get(RegistryKeys.Instance("web", "a").Span)!;

        // The follower starts in the background, and it sees only the changes after its start.
        await Wait.UntilAsync(() => _centre.Hub.Revision >= stored.ModRevision, "the follower has started");
        Assert.Same(RecordCache.Instance(stored), RecordCache.Earlier(stored));

        await RegisterAsync(_centre.Writer, "a");

        await Wait.UntilAsync(
            () => !ReferenceEquals(RecordCache.Earlier(stored), RecordCache.Earlier(stored)),
            "the record is decoded for each use"
        );
    }

    private static Task<Registered> RegisterAsync(RegistryWriter writer, string id) =>
        writer.RegisterAsync(RegistryCentre.Instance("web", id, persistent: true), 0, 0, default);
}
