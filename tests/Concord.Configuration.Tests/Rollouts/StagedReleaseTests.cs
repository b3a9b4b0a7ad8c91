using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Tests.Configs;
using Concord.Tests.Incidents;
using Concord.Tests.Retention;

namespace Concord.Tests.Rollouts;

public sealed class StagedReleaseTests : HistoryTest
{
    [Theory]
    [InlineData(RolloutState.Completed, "new")]
    [InlineData(RolloutState.Aborted, "old")]
    public async Task Only_the_canary_gets_a_new_overlay_until_the_end(RolloutState end, string mode)
    {
        await Centre.ReleaseAsync("shop/prod", "mode=old");
        await Centre.PutAsync("shop/prod@zone=a", "mode=new");
        var release = await Centre.StartRolloutAsync("shop/prod");
        Assert.Equal(
            ("new", "old", "old"),
            (await ReadAsync("canary"), await ReadAsync("other"), await ReadAsync(null))
        );

        await Centre.MoveAsync(release, end);
        Assert.Equal((mode, mode, mode), (await ReadAsync("canary"), await ReadAsync("other"), await ReadAsync(null)));
    }

    [Theory]
    [InlineData("shop/prod", "shop/prod", true)]
    [InlineData("shop/prod", "shop/default", true)]
    [InlineData("shop/prod", "common/prod", true)]
    [InlineData("common/prod", "shop/prod", true)]
    [InlineData("shop/prod", "shop/dev", false)]
    [InlineData("shop/prod", "billing/prod", false)]
    public async Task A_rollout_waits_if_it_shares_a_view_with_another(string rolled, string other, bool waits)
    {
        await DraftImportAsync();
        await Centre.PublishAsync("shop/prod");
        await Centre.PutAsync(rolled, "mode=new");
        var release = await Centre.StartRolloutAsync(rolled);
        await Centre.PutAsync(other, "more=1");
        if (waits)
        {
            await ConfigErrors.Of(() => Centre.StartRolloutAsync(other), ConfigErrorCode.Conflict, "targets");
            await Centre.MoveAsync(release, RolloutState.Aborted);
        }

        await Centre.StartRolloutAsync(other);
    }

    [Theory]
    [InlineData(RolloutState.Completed, "new")]
    [InlineData(RolloutState.Aborted, "old")]
    public async Task A_release_made_meanwhile_includes_only_a_completed_rollout(RolloutState end, string mode)
    {
        await Centre.ReleaseAsync("shop/prod", "mode=old");
        await Centre.PutAsync("shop/prod", "mode=new");
        var release = await Centre.StartRolloutAsync("shop/prod");
        var meanwhile = (await Centre.ReleaseAsync("billing/prod", "a=1")).Plan.Number;
        Assert.Equal(("new", "old"), (await ReadAsync("canary"), await ReadAsync(null, meanwhile)));

        await Centre.MoveAsync(release, end);
        Assert.Equal((mode, "new"), (await ReadAsync(null, meanwhile), await ReadAsync(null, release)));

        await PinAsync(meanwhile);
        await Centre.ReleaseAsync("shop/prod", "mode=later");
        await PruneAsync(new() { Keep = 1 });
        await RollbackAsync(meanwhile);
        Assert.Equal(mode, await ReadAsync(null));
    }

    [Fact]
    public async Task An_import_that_was_rolled_out_is_reached_by_later_releases()
    {
        await DraftImportAsync();
        var release = await Centre.StartRolloutAsync("shop/prod");
        await Centre.ReleaseAsync("billing/prod", "a=1");
        await Centre.MoveAsync(release, RolloutState.Completed);

        Assert.Contains(new("shop", "prod"), (await Centre.ReleaseAsync("common/prod", "mode=next")).Plan.Reaches);
    }

    [Fact]
    public async Task An_instance_that_overrides_the_change_is_no_candidate()
    {
        await Centre.PutAsync("shop/prod@zone=b", "mode=own");
        await Centre.ReleaseAsync("shop/prod", "mode=old");
        foreach (var zone in new[] { "a", "b" })
        {
            var connection = new PollConnection();
            Centre.Hub.Add(connection);
            await Centre.SubscribeAsync(
                connection,
                1,
                ConfigCentre.Key("shop", "prod", $"zone={zone}"),
                new(zone, "", 0, "")
            );
        }

        await Centre.PutAsync("shop/prod", "mode=new");
        var census = new MemberCensus(Centre.Store, Centre.Hub, await Centre.StartRolloutAsync("shop/prod"));

        Assert.Equal("a", Assert.Single((await census.ListAsync()).Subscribers!).Id);
    }

    [Fact]
    public async Task A_prune_keeps_both_sides_and_later_removes_the_record()
    {
        await ReleaseAsync(3);
        await Centre.ReleaseAsync("shop/prod", Padding + "mode=old");
        await Centre.PutAsync("shop/prod", Padding + "mode=new");
        var release = await Centre.StartRolloutAsync("shop/prod");
        Assert.Equal(3, await PruneAsync(new() { Keep = 1 }));
        Assert.Equal(("new", "old"), (await ReadAsync("canary"), await ReadAsync(null)));

        await Centre.MoveAsync(release, RolloutState.Aborted);
        await PruneAsync(new() { Keep = 1 });
        Assert.Equal("old", await ReadAsync("canary"));
        Assert.Null(Centre.Store.State().Rollout(release));
    }

    [Fact]
    public async Task Only_the_canary_gets_a_changed_secret()
    {
        await Centre.PutSecretAsync("shop/prod", "password", "old");
        await Centre.PublishAsync("shop/prod");
        await Centre.PutSecretAsync("shop/prod", "password", "new");
        await Centre.StartRolloutAsync("shop/prod");
        Assert.Equal(("new", "old"), (await ReadAsync("canary"), await ReadAsync("other")));
    }

    private async Task DraftImportAsync()
    {
        await Centre.ReleaseAsync("common/prod", "mode=shared");
        await Centre.ReleaseAsync("shop/prod", "mode=old");
        await Centre.PutAsync("shop/prod/imports", ConfigFormat.Yaml, "- common\n");
    }

    private async Task<string> ReadAsync(string? instance, long release = 0)
    {
        var query = new ConfigQuery(
            ConfigCentre.Key("shop", "prod", "zone=a", release),
            instance is null ? null : new(instance, "", 0, "")
        );
        return Assert.Single((await Centre.Reader.GetAsync(query, default)).Settings).Value;
    }
}
