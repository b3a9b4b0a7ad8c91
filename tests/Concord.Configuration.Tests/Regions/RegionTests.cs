using System.Text;
using System.Text.Json;
using Concord.Client;
using Concord.Client.Cluster;
using Concord.Client.Configs;
using Concord.Documents.Formats;
using Concord.Regions;
using Concord.Store;
using Concord.Tests.Client;
using Concord.Tests.Configs;
using Concord.Tests.Store;
using Microsoft.Extensions.DependencyInjection;
using ConfigKeys = Concord.Configuration.Storage.ConfigKeys;
using ReleaseContent = Concord.Configuration.Storage.ReleaseContent;

namespace Concord.Tests.Regions;

public sealed class RegionTests
{
    [Fact]
    public async Task A_value_is_one_everywhere_and_survives_the_loss_of_a_region()
    {
        await using var world = await RegionWorld.StartAsync(3);
        await SetAsync(world[0], "switch", "on");
        Assert.Equal("on", await GetAsync(world[1], "switch"));
        await SetAsync(world[2], "switch", "off");
        Assert.Equal("off", await GetAsync(world[0], "switch"));

        await world.StopAsync(1);
        await SetAsync(world[0], "switch", "on again");
        Assert.Equal("on again", await GetAsync(world[2], "switch"));

        // The lost region does not know of the change, and learns of it when it is back.
        await world.RestartAsync(1);
        await Wait.UntilAsync(
            async () => Text(await world[1].Regions.GetAsync("switch", local: true)) == "on again",
            "the region has caught up"
        );
    }

    [Fact]
    public async Task A_value_that_is_too_large_for_a_region_does_not_hold_back_the_others()
    {
        await using var world = await StartWithSmallRegionAsync();

        await SetAsync(world[0], "large", new('x', 30_000));
        await SetAsync(world[0], "switch", "off");
        await ReleaseAsync(world[0], "limit=10");

        await Wait.UntilAsync(
            async () => Text(await world[2].Regions.GetAsync("switch", local: true)) == "off",
            "the region has the short value"
        );
        await Wait.UntilAsync(() => HasAsync(world[2], "10"), "the region has the release");
    }

    [Fact]
    public async Task A_region_with_a_low_limit_gets_the_values_of_a_new_list_in_smaller_steps()
    {
        await using var world = await StartWithSmallRegionAsync();
        await SetAsync(world[0], "first", new('x', 12_000));
        await SetAsync(world[0], "second", new('y', 12_000));

        await world[0].Regions.RemoveAsync(RegionWorld.Name(1));

        await SetAsync(world[0], "first", "changed");
        Assert.Equal(new('y', 12_000), await GetAsync(world[2], "second"));
    }

    [Theory]
    [InlineData(0, 30_000)]
    [InlineData(0, 900_000)]
    [InlineData(2, 30_000)]
    public async Task The_regions_do_not_change_while_one_of_them_cannot_store_a_value(int asked, int bytes)
    {
        await using var world = await StartWithSmallRegionAsync();
        await SetAsync(world[0], "large", new('x', bytes));

        var error = await Assert.ThrowsAnyAsync<ConcordException>(() =>
            world[asked].Regions.RemoveAsync(RegionWorld.Name(1))
        );

        Assert.Matches("'large'.*'region2'.*--max-request-bytes", error.Message);
        await SetAsync(world[0], "large", "small");
        await world[asked].Regions.RemoveAsync(RegionWorld.Name(1));
        Assert.Equal("small", await GetAsync(world[2], "large"));
    }

    [Fact]
    public async Task The_regions_do_not_change_if_the_new_majority_cannot_confirm_that_a_value_fits()
    {
        await using var world = await StartWithSmallRegionAsync();
        await SetAsync(world[0], "large", new('x', 30_000));
        await world.StopAsync(2);

        var error = await Assert.ThrowsAnyAsync<ConcordException>(() =>
            world[0].Regions.RemoveAsync(RegionWorld.Name(1))
        );

        Assert.Contains("the list has not changed", error.Message, StringComparison.Ordinal);
        await SetAsync(world[0], "large", "small");
    }

    [Fact]
    public async Task A_name_that_gets_no_value_leaves_no_keys()
    {
        await using var world = await RegionWorld.StartAsync(2);
        var values = world.Services(0).GetRequiredService<GlobalValues>();
        var cancellation = TestContext.Current.CancellationToken;

        Assert.Equal(0, (await values.GetAsync("missing", cancellation)).Version);
        var change = await values.ChangeAsync(
            "missing",
            static present => present.Version == 3 ? [1] : null,
            cancellation
        );

        Assert.False(change.HasChanged);
        var group = world.Services(0).GetRequiredService<RegionDirectory>().Group!;
        foreach (var region in group.Stores)
        {
            var (items, _) = await region.ListAsync("/concord/", 0, cancellation);
            Assert.DoesNotContain(items, static item => item.Key.EndsWith("missing", StringComparison.Ordinal));
        }
    }

    /// <summary>Each change reads all values from all regions.</summary>
    [Fact]
    public async Task A_server_changes_the_regions_for_one_caller_at_a_time()
    {
        await using var world = await RegionWorld.StartAsync(2);
        var regions = world.Services(0).GetRequiredService<RegionDirectory>();
        var cancellation = TestContext.Current.CancellationToken;
        var (inside, most) = (0, 0);

        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(_ =>
                    Task.Run(() => regions.ChangeAsync(static all => all, IsDone, regions.Here!, cancellation))
                )
        );

        Assert.Equal(1, most);

        bool IsDone(IReadOnlyList<Concord.Regions.Region> present)
        {
            most = Math.Max(Interlocked.Increment(ref inside), most);
            cancellation.WaitHandle.WaitOne(20);
            Interlocked.Decrement(ref inside);
            return true;
        }
    }

    [Fact]
    public async Task The_values_together_must_fit_into_the_memory()
    {
        await using var world = await RegionWorld.StartAsync(2);
        var values = world.Services(0).GetRequiredService<GlobalValues>();
        values.MemoryBytes = 24_000;
        await SetAsync(world[0], "first", new string('x', 600));

        var error = await Assert.ThrowsAnyAsync<ConcordException>(() =>
            SetAsync(world[0], "second", new string('x', 600))
        );
        Assert.Contains("more than 1000 bytes", error.Message, StringComparison.Ordinal);

        using (values.RequireRoom("coming", 300))
        {
            values.RequireRoom("coming", 300).Dispose();
            Assert.Throws<RegionRefusalException>(() => values.RequireRoom("third", 300));
        }

        await SetAsync(world[0], "third", new string('x', 300));

        values.MemoryBytes = 0;
        await SetAsync(world[0], "first", "smaller");
    }

    [SystemTest]
    [Fact]
    public async Task A_region_that_is_cut_off_serves_what_it_has_and_changes_nothing()
    {
        await using var world = await RegionWorld.StartAsync(3);
        await SetAsync(world[0], "switch", "on");
        await Wait.UntilAsync(
            async () => await world[2].Regions.GetAsync("switch", local: true) is { Version: 1, Agreed: not null },
            "the region knows it"
        );
        await world.StopAsync(0);
        await world.StopAsync(1);

        Assert.Equal("on", Text(await world[2].Regions.GetAsync("switch", local: true)));
        var error = await Assert.ThrowsAnyAsync<ConcordException>(() => SetAsync(world[2], "switch", "off"));
        Assert.Contains("No majority", error.Message, StringComparison.Ordinal);
        Assert.Equal("on", Text(await world[2].Regions.GetAsync("switch", local: true)));
    }

    /// <summary>A value remembers 16 changes, and region 0 remembers the value after its own last change.</summary>
    [Fact]
    public async Task A_region_changes_a_value_that_others_have_changed_many_times_since()
    {
        await using var world = await RegionWorld.StartAsync(2);
        await SetAsync(world[0], "switch", "on");
        for (var i = 0; i < 20; i++)
        {
            await SetAsync(world[1], "switch", $"{i}");
        }

        Assert.Equal(22, (await SetAsync(world[0], "switch", "off")).Version);
    }

    [Fact]
    public async Task Of_changes_that_expect_a_version_one_wins()
    {
        await using var world = await RegionWorld.StartAsync(3);
        for (var version = 0; version < 5; version++)
        {
            var expected = version;
            var won = await Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(async region =>
                    {
                        try
                        {
                            await world[region].Regions.SetAsync("lock", Encoding.UTF8.GetBytes($"{region}"), expected);
                            return 1;
                        }
                        catch (ConcordServerException)
                        {
                            return 0;
                        }
                    })
            );
            Assert.Equal(1, won.Sum());
            Assert.Equal(version + 1, (await world[0].Regions.GetAsync("lock")).Version);
        }
    }

    [Fact]
    public async Task Regions_come_and_go_without_losing_a_value()
    {
        await using var world = await RegionWorld.StartAsync(3);
        await SetAsync(world[0], "a", "1");
        await world.StopAsync(2);

        await world[0].Regions.RemoveAsync(RegionWorld.Name(2));
        await SetAsync(world[1], "b", "2");
        Assert.Equal(2, (await world[1].Regions.ListAsync()).Count);

        await world.RestartAsync(2);
        await world.AddAsync(1, 2);
        Assert.Equal("1", await GetAsync(world[2], "a"));
        Assert.Equal("2", await GetAsync(world[2], "b"));
        await world.StopAsync(0);
        await SetAsync(world[2], "a", "3");
        Assert.Equal("3", await GetAsync(world[1], "a"));
    }

    /// <summary>
    /// The operator who changes the list disappears after the regions have stopped accepting changes.
    /// </summary>
    [SystemTest]
    [Fact]
    public async Task The_regions_continue_a_change_of_the_list_that_was_interrupted()
    {
        await using var world = await RegionWorld.StartAsync(3);
        await SetAsync(world[0], "switch", "on");
        var list = world.Services(0).GetRequiredService<RegionDirectory>().List;
        var ending = list with { Next = list with { Number = list.Number + 1, Before = list.Number } };
        foreach (var region in list.Regions.Take(2))
        {
            using var store = new RemoteRegion(region);
            await RegionMover.StopAsync(region, store, ending, TestContext.Current.CancellationToken);
        }

        await Wait.UntilAsync(
            () =>
                Enumerable
                    .Range(0, 3)
                    .All(at => world.Services(at).GetRequiredService<RegionDirectory>().List.Number == list.Number + 1),
            "the regions have continued"
        );
        await SetAsync(world[0], "switch", "off");
        Assert.Equal("off", await GetAsync(world[1], "switch"));
    }

    [Fact]
    public async Task A_region_that_was_replaced_is_named_and_can_be_added_again()
    {
        await using var world = await RegionWorld.StartAsync(3);
        await SetAsync(world[0], "switch", "on");
        await world.ReplaceAsync(2);
        await Wait.UntilAsync(
            async () =>
                (await world[0].Regions.ListAsync())[2]
                    .Problem.Contains("is not the one that was added", StringComparison.Ordinal),
            "the others notice it"
        );

        await world[0].Regions.RemoveAsync(RegionWorld.Name(2));
        await world.AddAsync(0, 2);
        Assert.Equal("on", await GetAsync(world[2], "switch"));
    }

    /// <summary>With two regions, nothing can be decided without the lost one, not even to remove it.</summary>
    [Fact]
    public async Task The_last_region_goes_on_with_all_values()
    {
        await using var world = await RegionWorld.StartAsync(3, areLinked: false);
        await world.AddAsync(0, 1);
        await SetAsync(world[0], "switch", "on");
        await SetAsync(world[1], "switch", "off");
        await world.StopAsync(1);

        await world[0].Regions.LeaveAsync();
        Assert.Empty(await world[0].Regions.ListAsync());
        Assert.Equal("off", Text(await world[0].Regions.GetAsync("switch", local: true)));
        await world.AddAsync(0, 2);
        Assert.Equal("off", await GetAsync(world[2], "switch"));
        Assert.Equal(3, (await world[2].Regions.SetAsync("switch", "on"u8.ToArray(), expectedVersion: 2)).Version);

        // The lost region comes back, but it no longer takes part in decisions.
        await world.RestartAsync(1);
        var error = await Assert.ThrowsAnyAsync<ConcordException>(() => world[0].Regions.AddAsync(world.Region(1)));
        Assert.Contains("concord region leave", error.Message, StringComparison.Ordinal);
        await world[1].Regions.LeaveAsync();
        await world.AddAsync(0, 1);
        Assert.Equal("on", await GetAsync(world[1], "switch"));
    }

    /// <summary>
    /// Two regions release at the same time. Region 0 publishes the release of the other one after it has read its own,
    /// and its own is decided last.
    /// </summary>
    [Fact]
    public async Task The_region_that_made_the_newest_release_runs_it_too()
    {
        await using var world = await RegionWorld.StartAsync(2);
        await ReleaseAsync(world[1], "limit=1");
        await Wait.UntilAsync(() => HasAsync(world[0], "1"), "region 0 has published the first one");

        var release = new SharedRelease(
            RegionWorld.Name(0),
            "ann",
            "",
            [new("application", new Dictionary<string, string>(), "Properties", "limit=2", null)]
        );
        await world
            .Services(0)
            .GetRequiredService<GlobalValues>()
            .ChangeAsync(
                "release/orders/prod",
                _ => JsonSerializer.SerializeToUtf8Bytes(release, RegionJson.Default.SharedRelease),
                TestContext.Current.CancellationToken
            );

        await Wait.UntilAsync(() => HasAsync(world[1], "2"), "region 1 has published the second one");
        await Wait.UntilAsync(() => HasAsync(world[0], "2"), "region 0 has published its own");
    }

    [Fact]
    public async Task A_region_notes_a_shared_release_in_the_transaction_that_publishes_it()
    {
        await using var world = await RegionWorld.StartAsync(2);
        await ReleaseAsync(world[1], "limit=1");
        await Wait.UntilAsync(() => HasAsync(world[0], "1"), "region 0 has published it");

        var view = world.Services(0).GetRequiredService<IStore>().View;
        Assert.Equal(
            view.Get("/concord/config/heads/orders/prod/application"u8)!.ModRevision,
            view.Get("/concord/regions/followed/orders/prod"u8)?.ModRevision
        );
    }

    [Fact]
    public async Task Secrets_stay_in_their_region()
    {
        await using var world = await RegionWorld.StartAsync(2, configure: static (_, o) => o with { Dev = true });
        await PublishAsync(world[0], "limit=1");
        await world[0].Configs.EditDraftAsync(new("orders", "prod"), new() { SecretKeys = ["limit"] }, "ann");

        var refusal = await Assert.ThrowsAsync<ConcordServerException>(() => ReleaseAsync(world[0], "limit=2"));

        Assert.Contains("has secrets", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_slow_release_for_all_regions_does_not_undo_a_later_one_of_its_region(bool isLaterShared)
    {
        await using var world = await RegionWorld.StartAsync(2);
        await PublishAsync(world[0], "limit=1");
        using var store = new StalledStore(world.Services(0).GetRequiredService<IStore>().View);
        var slow = ActivatorUtilities.CreateInstance<SharedReleases>(world.Services(0), store);
        await (isLaterShared ? ReleaseAsync(world[0], "limit=2") : PublishAsync(world[0], "limit=2"));

        var value = await slow.SpreadAsync("orders", "prod", TestContext.Current.CancellationToken);
        await Wait.UntilAsync(
            async () => await world[0].Kv.GetAsync("/concord/regions/followed/orders/prod") is not null,
            "the release is noted"
        );

        Assert.Equal(1, value.Version);
        Assert.True(await HasAsync(world[0], "2"));
        await Wait.UntilAsync(() => HasAsync(world[1], isLaterShared ? "2" : "1"), "region 1 has the shared release");
    }

    [Fact]
    public async Task Two_overlapping_releases_for_all_regions_do_not_undo_a_later_local_one()
    {
        await using var world = await RegionWorld.StartAsync(2);
        await PublishAsync(world[0], "limit=1");
        using var first = new StalledStore(world.Services(0).GetRequiredService<IStore>().View);
        await PublishAsync(world[0], "limit=2");
        using var second = new StalledStore(world.Services(0).GetRequiredService<IStore>().View);
        await PublishAsync(world[0], "limit=3");

        foreach (var store in (StalledStore[])[first, second])
        {
            var slow = ActivatorUtilities.CreateInstance<SharedReleases>(world.Services(0), store);
            var value = await slow.SpreadAsync("orders", "prod", TestContext.Current.CancellationToken);
            await Wait.UntilAsync(() => Noted() == value.Version, "the release is noted");
        }

        Assert.True(await HasAsync(world[0], "3"));
        await Wait.UntilAsync(() => HasAsync(world[1], "2"), "region 1 has the second shared release");

        long Noted() =>
            KnownValues.Number(
                world.Services(0).GetRequiredService<IStore>().View,
                "/concord/regions/followed/orders/prod"
            );
    }

    [Fact]
    public async Task A_release_for_all_regions_is_published_in_each()
    {
        await using var world = await RegionWorld.StartAsync(3);
        await ReleaseAsync(world[0], "limit=10");
        foreach (var region in world.Clients)
        {
            await Wait.UntilAsync(() => HasAsync(region, "10"), "the release is published");
        }

        // A release that a region publishes only for itself stays, also in the region that has made the shared release.
        foreach (var region in world.Clients)
        {
            await PublishAsync(region, "limit=11");
        }

        await ReleaseAsync(world[1], "other=1", "shop");
        await Wait.UntilAsync(() => HasAsync(world[0], "1", "shop", "other"), "a later release is published");
        Assert.True(await HasAsync(world[0], "11"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a")]
    public async Task A_long_message_of_a_shared_release_is_cut_between_characters(string start)
    {
        await using var world = await RegionWorld.StartAsync(2);
        await PublishAsync(world[0], "limit=10", message: start + string.Concat(Enumerable.Repeat("\U0001F600", 1999)));
        await world[0].Regions.SpreadReleaseAsync("orders", "prod");
        await Wait.UntilAsync(() => HasAsync(world[1], "10"), "the release is published");

        var release = Assert.Single((await world[1].Configs.ListReleasesAsync("orders", "prod")).Releases);
        Assert.Contains("\U0001F600 (from region ", release.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_region_gets_the_newest_release_of_an_environment_with_two_names()
    {
        await using var world = await RegionWorld.StartAsync(3, areLinked: false);
        await world.AddAsync(0, 1);
        await PublishAsync(world[0], "limit=0");
        await PublishAsync(world[1], "limit=1", environment: "production");
        await world[1].Regions.SpreadReleaseAsync("orders", "production");
        await Wait.UntilAsync(() => HasAsync(world[0], "1"), "region 0 has published the first one");
        await ReleaseAsync(world[0], "limit=2");

        await world.AddAsync(0, 2);
        await PublishAsync(world[0], "limit=3", "shop", "production");
        await world[0].Regions.SpreadReleaseAsync("shop", "production");
        await Wait.UntilAsync(() => HasAsync(world[2], "3", "shop"), "the new region has the last release");
        await Wait.UntilAsync(() => HasAsync(world[2], "2"), "the new region has the newest release of orders");

        Assert.Null(await world[2].Kv.GetAsync("/concord/global/release/orders/production"));
        Assert.NotNull(await world[2].Kv.GetAsync("/concord/config/heads/shop/production/application"));
    }

    [Fact]
    public async Task An_invalid_shared_release_does_not_block_the_other_values()
    {
        await using var world = await RegionWorld.StartAsync(2);
        await Assert.ThrowsAnyAsync<ConcordException>(() => SetAsync(world[0], "release/orders/prod", "{"));
        await world[0].Kv.PutAsync("/concord/regions/version/release/orders/prod", "5");
        await world[0].Kv.PutAsync("/concord/global/release/orders/prod", "{");

        await ReleaseAsync(world[1], "limit=10", "shop");
        await Wait.UntilAsync(() => HasAsync(world[0], "10", "shop"), "the release is published");
    }

    [Fact]
    public async Task A_region_takes_a_document_that_only_an_earlier_version_could_publish()
    {
        await using var world = await RegionWorld.StartAsync(2);
        await PublishAsync(world[0], "limit=0");
        var groups = string.Concat(Enumerable.Range(0, 9_000).Select(static i => $"k{i}.a.b.c.d=1\n"));
        var content = new ReleaseContent.Written(new(ConfigFormat.Properties, groups + "limit=1"));
        var key = ConfigKeys.Content(ConfigCentre.Path("orders/prod"), 1);
        await world[0].Kv.PutAsync(Encoding.UTF8.GetString(key.Span), Encoding.UTF8.GetString(content.Encode()));

        await world[0].Regions.SpreadReleaseAsync("orders", "prod");

        await Wait.UntilAsync(() => HasAsync(world[1], "1"), "the other region has published it");
    }

    private static Task<RegionWorld> StartWithSmallRegionAsync() =>
        RegionWorld.StartAsync(3, configure: static (region, options) =>
            region == 2 ? options with { MaxRequestBytes = 20_000 } : options
        );

    private static async Task PublishAsync(
        ConcordClient region,
        string text,
        string application = "orders",
        string environment = "prod",
        string message = ""
    )
    {
        var draft = new ConfigurationDocument(DocumentFormat.Properties, text);
        await region.Configs.PutDraftAsync(new ConfigurationPath(application, environment), draft, "ann");
        await region.Configs.PublishAsync(
            [new ReleaseTarget(application, environment)],
            new PublishOptions { Author = "ann", Message = message }
        );
    }

    private static async Task ReleaseAsync(ConcordClient region, string text, string application = "orders")
    {
        await PublishAsync(region, text, application);
        await region.Regions.SpreadReleaseAsync(application, "prod");
    }

    private static async Task<bool> HasAsync(
        ConcordClient region,
        string value,
        string application = "orders",
        string key = "limit"
    )
    {
        try
        {
            var settings = await region.Configs.GetEffectiveAsync(new ConfigurationView(application, "prod"));
            return settings.Settings.Contains(new(key, value));
        }
        catch (ConcordServerException)
        {
            return false;
        }
    }

    private static Task<GlobalValue> SetAsync(ConcordClient region, string key, string value) =>
        region.Regions.SetAsync(
            key,
            Encoding.UTF8.GetBytes(value),
            cancellationToken: TestContext.Current.CancellationToken
        );

    private static async Task<string> GetAsync(ConcordClient region, string key) =>
        Text(await region.Regions.GetAsync(key, cancellationToken: TestContext.Current.CancellationToken));

    private static string Text(GlobalValue value) => Encoding.UTF8.GetString(value.Value.Span);

    /// <summary>Its read has ended long ago, and its writes never reach the region.</summary>
    private sealed class StalledStore(Concord.Mvcc.KeySpaceView view) : BareStore(TimeProvider.System)
    {
        public override ValueTask<Concord.Mvcc.KeySpaceView> ReadAsync(CancellationToken cancellation) => new(view);
    }
}
