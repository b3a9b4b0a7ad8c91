using Concord.Admission;
using Concord.Http.Grpc;
using Concord.Protocol.V1;
using Concord.Registry.Push;
using Concord.Registry.Views;

namespace Concord.Tests.Registry;

/// <summary>Followers of one version of a view can have any number of different revisions.</summary>
public sealed class RegistryDifferenceTests : IAsyncDisposable
{
    private const int Revisions = 100;

    private readonly RegistryCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task A_long_difference_is_not_encoded_for_each_follower()
    {
        var (published, revisions) = await ChangeAsync(instances: 1_000, changed: 1_000);

        var messages = revisions.Select(revision => From(published, revision)).ToList();

        Assert.Equal(revisions[0], Parse(messages[0]).Delta.FromRevision);
        Assert.Equal(1_000, Parse(messages[^1]).Full?.Instances.Count);
        Assert.All(revisions.Zip(messages), one => Assert.True(one.Second.Equals(From(published, one.First))));
        Assert.InRange(
            messages.Distinct().Sum(static one => one.Length),
            1,
            2 * InstancesEntry.BytesOf(published.View)
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(400)]
    public async Task Each_revision_gets_its_difference_if_few_instances_have_changed(int changed)
    {
        var (published, revisions) = await ChangeAsync(instances: 8_000, changed);

        Assert.All(revisions, revision =>
        {
            var delta = Parse(From(published, revision)).Delta;
            Assert.Equal((revision, changed), (delta.FromRevision, delta.Set.Count));
        });
    }

    [Fact]
    public async Task A_message_that_is_longer_than_its_estimate_is_not_kept_without_room()
    {
        var query = RegistryCentre.Query("s", zone: "none");
        var first = PublishedInstances.First(_centre.Resolve(query));
        List<long> revisions = [];
        for (var i = 0; i < 2 * Revisions; i++)
        {
            await _centre.FillAsync("other", 1);
            revisions.Add(_centre.View.Revision);
        }

        // The estimate for a service with these tags is exactly that of the longest short message.
        var tags = Enumerable.Range(0, 252).Select(static i => $"t{i}".PadRight(i == 0 ? 34 : 63, 'x'));
        foreach (var (i, some) in tags.Chunk(32).Index())
        {
            var instance = RegistryCentre.Instance("s", $"i{i}", persistent: true, tags: some);
            await _centre.Writer.RegisterAsync(instance, 0, 0, default);
        }

        var published = first.Follow(_centre.Resolve(query), null);

        var kept = revisions.Where(revision => From(published, revision).Equals(From(published, revision))).ToList();

        Assert.True(From(published, revisions[^1]).Length > LeanCall.SmallBytes);
        Assert.InRange(
            kept.Sum(revision => From(published, revision).Length),
            1,
            InstancesEntry.BytesOf(published.View)
        );
    }

    [Fact]
    public async Task Earlier_versions_of_a_view_count_with_their_reasons_for_maintenance()
    {
        await _centre.FillAsync("web", 50);
        for (var i = 0; i < 50; i++)
        {
            await _centre.Writer.MaintainAsync("web", $"i{i}", true, new('r', 512), "", default);
        }

        var memory = new MemoryBudget(400_000);
        var first = PublishedInstances.First(Resolve());
        await _centre.FillAsync("web", 1);

        first.Follow(Resolve(), new(memory, "here"));

        Assert.False(memory.Cache.TryTake("other", 50_000));
    }

    private async Task<(PublishedInstances Published, List<long> Revisions)> ChangeAsync(int instances, int changed)
    {
        await _centre.FillAsync("web", instances);
        var first = PublishedInstances.First(Resolve());
        List<long> revisions = [];
        for (var i = 0; i < Revisions; i++)
        {
            await _centre.FillAsync("other", 1);
            revisions.Add(_centre.View.Revision);
        }

        await _centre.FillAsync("web", changed);
        return (first.Follow(Resolve(), null), revisions);
    }

    private ResolvedInstances Resolve() => _centre.Resolve(RegistryCentre.Query("web"));

    private ReadOnlyMemory<byte> From(PublishedInstances published, long revision) =>
        published.From(revision, _centre.Hub.History)!.Value;

    private static WatchServicesResponse Parse(ReadOnlyMemory<byte> message) =>
        WatchServicesResponse.Parser.ParseFrom(message.Span[LeanCall.PrefixBytes..]);
}
