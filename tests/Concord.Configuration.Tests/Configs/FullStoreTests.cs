using Concord.Configuration.Delivery;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Tests.Configs;

/// <summary>Only the quota limits applications, environments and releases. So no call may keep all of them.</summary>
public sealed class FullStoreTests
{
    private const int Many = 2_000;

    private static readonly byte[] Draft = Records.Encode(
        new DraftRecord(ConfigFormat.Properties, "", false, "ann", 0, 0)
    );

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Names_come_in_order_although_their_keys_do_not()
    {
        await using var centre = new ConfigCentre();
        string[] names = ["a", "a-b", "a-b-c", "a-b.c", "a.b", "a0", "a_b", "b-a", "b-a-a", "c"];
        foreach (var (index, name) in names.Index())
        {
            foreach (var path in (string[])[$"{name}/prod", $"c/{name}"])
            {
                await (index % 3 == 2 ? (Task)centre.ReleaseAsync(path, "a=1") : centre.PutAsync(path, "a=1"));
            }
        }

        var state = centre.Store.State();

        Assert.Equal([.. names, "prod"], state.EnvironmentsWithDrafts("c"));
        Assert.All(names.Concat(["", "a-", "a/", "b", "ä"]), after =>
            Assert.Equal(names.Where(name => string.CompareOrdinal(name, after) > 0), state.VisibleApplications(after))
        );
    }

    [Theory]
    [InlineData("a#/prod")]
    [InlineData("shop/e#")]
    public async Task A_list_of_applications_is_refused_before_all_names_are_read(string pattern)
    {
        await using var centre = await WithDraftsAsync(pattern);
        var store = centre.Store.For(TestAdmission.Request(new(50_000), "here"));
        var steps = 0;

        Assert.Throws<StoreException>(() =>
            ConfigLists.Applications(store, store.State(centre.Keys, () => steps++), Page.All, withDeleted: false)
        );

        Assert.InRange(steps, 1, Many / 4);
    }

    [ResourceTest]
    [Theory]
    [InlineData("a#/prod")]
    [InlineData("shop/e#")]
    public async Task Names_are_not_kept_while_they_are_listed(string pattern)
    {
        await using var centre = await WithDraftsAsync(pattern);
        var state = centre.Store.State();
        var given = new List<WeakReference>();

        foreach (var name in state.VisibleApplications().Concat(state.EnvironmentsWithDrafts("shop")))
        {
            given.Add(new(name));
            if (given.Count == Many)
            {
                GC.Collect();
                Assert.InRange(given.Count(static one => one.IsAlive), 0, 100);
            }
        }

        Assert.InRange(given.Count, Many, Many + 1);
    }

    [Fact]
    public async Task The_differences_of_a_release_count_while_they_are_listed()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync(
            "shop/prod",
            string.Concat(Enumerable.Range(0, Many).Select(static i => $"k{i}=1\n"))
        );
        using var small = TestAdmission.Request(new(100_000), "here");
        using var large = TestAdmission.Request(new(10_000_000), "here");

        await Assert.ThrowsAsync<StoreException>(() => For(small).GetAsync(1, Cancellation));
        Assert.Equal(Many, (await For(large).GetAsync(1, Cancellation)).Changes.Count);

        ReleaseHistory For(RequestContext request) => new(centre.Store.For(request));
    }

    [Fact]
    public async Task A_long_range_is_read_completely_and_gives_way()
    {
        await using var centre = await WithDraftsAsync("shop/prod/n#");
        var steps = 0;
        var state = centre.Store.State(centre.Keys, () => steps++);

        Assert.Equal(Many, state.Drafts("shop").DistinctBy(static draft => draft.Path).Count());
        Assert.InRange(steps, 2, Many);
    }

    [Fact]
    public async Task A_long_history_of_equal_documents_gives_way()
    {
        await using var centre = new ConfigCentre();
        var path = ConfigCentre.Path("shop/prod");
        var content = new ReleaseContent.Written(new(ConfigFormat.Properties, "a=1")).Encode();
        for (var release = 1; release <= 200; release++)
        {
            await centre.WriteAsync(ConfigKeys.Content(path, release), content);
        }

        var steps = 0;
        var state = centre.Store.State(centre.Keys, () => steps++);

        var changes = state.LastChanges(new(path, 200, ConfigFormat.Properties, false, 1));

        Assert.Equal(1, changes["a"]);
        Assert.InRange(steps, 199, 400);
    }

    [Fact]
    public async Task The_history_of_keys_does_not_list_its_answers_for_each_new_one()
    {
        await using var centre = new ConfigCentre();
        var content = new ReleaseContent.Written(new(ConfigFormat.Properties, "a=1")).Encode();
        var paths = Enumerable.Range(0, Many).Select(static i => ConfigCentre.Path($"shop/e{i}")).ToList();
        foreach (var path in paths)
        {
            await centre.WriteAsync(ConfigKeys.Content(path, 1), content);
        }

        var state = centre.Store.State();
        var allocated = paths.ConvertAll(path =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            state.LastChanges(new(path, 1, ConfigFormat.Properties, false, 1));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });

        Assert.InRange(allocated[^10..].Min(), 0, allocated[..10].Min() + Many);
    }

    [Fact]
    public void The_cache_of_documents_counts_their_names()
    {
        var cache = new DocumentCache();
        var path = new ConfigPath(new('a', 63), new('e', 63), new('n', 128), Labels.Empty);

        cache.Get(path, 1, static () => new(ConfigFormat.Properties, ""));

        Assert.InRange(9 * cache.Characters, sizeof(char) * path.Text.Length, 2_000);
    }

    private static async Task<ConfigCentre> WithDraftsAsync(string pattern)
    {
        var centre = new ConfigCentre();
        for (var i = 0; i < Many; i++)
        {
            var path = ConfigCentre.Path(pattern.Replace("#", $"{i}", StringComparison.Ordinal));
            await centre.WriteAsync(ConfigKeys.Draft(path), Draft);
        }

        return centre;
    }
}
