using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Store;

namespace Concord.Tests.Configs;

public sealed class ConfigReaderTests : IAsyncDisposable
{
    private static readonly ConfigQuery Orders = new(ConfigCentre.Key("orders", "prod"));

    private readonly ConfigCentre _centre = new();

    private ConfigReader Reader => _centre.Reader;

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("billing/prod", false)]
    [InlineData("orders/test", false)]
    [InlineData("orders/prod", true)]
    [InlineData("orders/default", true)]
    public async Task Only_a_release_in_its_scopes_makes_a_view_outdated(string released, bool isOutdated)
    {
        await _centre.ReleaseAsync("orders/prod", "a=1");
        await _centre.ReleaseAsync("orders/test", "a=1");
        var view = await Reader.GetAsync(Orders, default);

        await _centre.ReleaseAsync(released, "b=2");
        await _centre.ReleaseAsync("shipping/prod", "c=3");

        Assert.Equal(isOutdated, view != await Reader.GetAsync(Orders, default));
    }

    [Fact]
    public async Task A_cached_view_gets_the_warning_about_a_new_environment_with_a_similar_name()
    {
        await _centre.ReleaseAsync("orders/default", "a=1");
        var query = new ConfigQuery(ConfigCentre.Key("orders", "prad"));
        Assert.Empty((await Reader.GetAsync(query, default)).Problems);

        await _centre.ReleaseAsync("orders/prod", "a=2");

        Assert.Single((await Reader.GetAsync(query, default)).Problems);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(5000, true)]
    public async Task A_cache_hit_needs_a_permit_only_for_a_large_response(int keys, bool waits)
    {
        await _centre.ReleaseAsync("orders/prod", string.Concat(Enumerable.Range(0, keys).Select(i => $"k{i}=1\n")));
        var view = await Reader.GetAsync(Orders, default);
        var reading = await _centre.OccupyAsync(WorkClass.ConfigRead);

        var again = Reader.GetAsync(new(ConfigCentre.Key("orders", "prod", "host=b")), default);

        Assert.Equal(waits, !again.IsCompleted);
        reading.Vacate();
        Assert.Same(view, await again);
    }

    [Fact]
    public async Task A_snapshot_keeps_its_state_and_does_not_replace_a_newer_cached_view()
    {
        await _centre.ReleaseAsync("orders/prod", "a=1");
        var snapshot = Reader.At(_centre.Keys, WorkDeadline.None);
        await _centre.ReleaseAsync("orders/prod", "a=2");
        var newest = await Reader.GetAsync(Orders, default);

        Assert.Equal("1", snapshot.Get(snapshot.Select(Orders)).Settings[0].Value);
        Assert.Same(newest, await Reader.GetAsync(Orders, default));
    }

    [Fact]
    public async Task The_cache_evicts_the_least_recently_used_views_and_no_held_one()
    {
        await _centre.ReleaseAsync("orders/default", "a=1");
        var budget = new MemoryBudget(30_000);
        var resolver = new ViewResolver(new(budget.Open("")));
        var (held, used, unused) = (Get("e1"), Get("e2"), Get("e3"));
        resolver.Cache.Hold(held);

        for (var i = 4; i < 50; i++)
        {
            Get($"e{i}");
            Assert.Same(used, Get("e2"));
        }

        Assert.Same(held, Get("e1"));
        Assert.NotSame(unused, Get("e3"));
        Assert.InRange(budget.Used, budget.Limit / 2, budget.Limit);

        CachedView Get(string environment) =>
            resolver.Get(_centre.Store.State(), new(ConfigCentre.Key("orders", environment)), "view");
    }

    [Fact]
    public async Task A_long_poll_ends_when_the_settings_differ_or_the_server_stops()
    {
        await _centre.ReleaseAsync("orders/prod", "a=1");
        await _centre.StartHubAsync();
        var first = await Reader.WaitForChangeAsync(Orders, ResumePoint.Nothing, default);

        var waiting = Reader.WaitForChangeAsync(Orders, new(first.Revision, first.Version), default);
        await _centre.ReleaseAsync("orders/prod", "# only a comment\na=1");
        await _centre.RefreshAsync();
        await _centre.ReleaseAsync("orders/prod", "a=2");
        var second = await waiting;
        Assert.Equal("2", second.Settings[0].Value);

        waiting = Reader.WaitForChangeAsync(Orders, new(second.Revision, second.Version), default);
        _centre.Hub.Stop();
        Assert.Equal(StoreFailure.Stopped, (await Assert.ThrowsAsync<StoreException>(() => waiting)).Failure);
        Assert.Equal((0, 0), (_centre.Hub.ConnectionCount, _centre.Hub.ViewCount));
    }

    [Fact]
    public async Task People_see_and_search_only_masks()
    {
        await _centre.PutSecretAsync("orders/default", "a", "sealed-1");
        await _centre.PublishAsync("orders/default");
        var published = await _centre.ReleaseAsync("orders/prod", "a=sealed-2");
        await _centre.PutAsync("orders/prod", "a=sealed-3");
        Assert.Equal("sealed-2", (await Reader.GetAsync(Orders, default)).Settings[0].Value);

        var document = await Reader.GetDocumentAsync(ConfigCentre.Path("orders/prod"), 0, default);
        var (setting, source, hidden) = (await Reader.ExplainAsync(Orders, "", SettingsPage.All, default)).Settings[0];
        var drafted = (await _centre.History.DiffAsync([ConfigCentre.Target("orders/prod")], 0, 0, default)).Changes[0];
        string?[] shown =
        [
            document.Document!.Content,
            document.Draft!.Record.Document!.Content,
            setting.Value,
            setting.Raw.Text,
            source.Value,
            hidden[0].Value,
            drafted.Old,
            drafted.New,
            published.Plan.Changes[0].New,
            (await _centre.History.GetAsync(2, default)).Changes[0].New,
            (await Reader.SearchAsync("prod secret", 0, default)).Found[0].Value,
        ];

        Assert.All(shown, static value => Assert.Contains("(secret-", value, StringComparison.Ordinal));
        Assert.Empty((await Reader.SearchAsync("sealed", 0, default)).Found);
        Assert.Equal(0, (await Reader.ExplainAsync(Orders, "", SettingsPage.From("sealed", 0, 0), default)).Found);
    }
}
