using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Tests.Configs;

namespace Concord.Tests.Rollouts;

public sealed class StagedReleaseTests : IAsyncDisposable
{
    private readonly ConfigCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData(RolloutState.Completed, "new")]
    [InlineData(RolloutState.Aborted, "old")]
    public async Task Only_the_canary_gets_a_new_overlay_until_the_end(RolloutState end, string mode)
    {
        await _centre.ReleaseAsync("shop/prod", "mode=old");
        await _centre.PutAsync("shop/prod@zone=a", "mode=new");
        var release = await StartAsync("shop/prod");
        Assert.Equal(
            ("new", "old", "old"),
            (await ReadAsync("canary"), await ReadAsync("other"), await ReadAsync(null))
        );

        await MoveAsync(release, end);
        Assert.Equal((mode, mode, mode), (await ReadAsync("canary"), await ReadAsync("other"), await ReadAsync(null)));
    }

    [Theory]
    [InlineData("shop/prod", "shop/prod", true)]
    [InlineData("shop/prod", "shop/default", true)]
    [InlineData("shop/prod", "common/prod", true)]
    [InlineData("common/prod", "shop/prod", true)]
    [InlineData("shop/prod", "shop/dev", false)]
    [InlineData("shop/prod", "billing/prod", false)]
    public async Task A_release_waits_if_it_shares_a_view_with_a_rollout(string rolled, string other, bool waits)
    {
        await DraftImportAsync();
        await _centre.PublishAsync("shop/prod");
        await _centre.PutAsync(rolled, "mode=new");
        var release = await StartAsync(rolled);
        await _centre.PutAsync(other, "more=1");
        if (waits)
        {
            await ConfigErrors.Of(() => _centre.PublishAsync(other), ConfigErrorCode.Conflict, "targets");
            await MoveAsync(release, RolloutState.Aborted);
        }

        await _centre.PublishAsync(other);
    }

    [Fact]
    public async Task An_import_that_was_rolled_out_is_reached_by_later_releases()
    {
        await DraftImportAsync();
        var release = await StartAsync("shop/prod");
        await _centre.ReleaseAsync("billing/prod", "a=1");
        await MoveAsync(release, RolloutState.Completed);

        Assert.Contains(new("shop", "prod"), (await _centre.ReleaseAsync("common/prod", "mode=next")).Plan.Reaches);
    }

    [Fact]
    public async Task An_instance_that_overrides_the_change_is_no_candidate()
    {
        await _centre.PutAsync("shop/prod@zone=b", "mode=own");
        await _centre.ReleaseAsync("shop/prod", "mode=old");
        foreach (var zone in new[] { "a", "b" })
        {
            var connection = new ChangeWaiter("");
            _centre.Hub.Add(connection);
            await _centre.SubscribeAsync(
                connection,
                1,
                ConfigCentre.Key("shop", "prod", $"zone={zone}"),
                new(zone, "", 0, "")
            );
        }

        await _centre.PutAsync("shop/prod", "mode=new");
        var census = new MemberCensus(_centre.Store, _centre.Hub, await StartAsync("shop/prod"));

        Assert.Equal("a", Assert.Single((await census.ListAsync()).Subscribers!).Id);
    }

    private async Task DraftImportAsync()
    {
        await _centre.ReleaseAsync("common/prod", "mode=shared");
        await _centre.ReleaseAsync("shop/prod", "mode=old");
        await _centre.PutAsync("shop/prod/imports", ConfigFormat.Yaml, "- common\n");
    }

    private async Task<long> StartAsync(string target)
    {
        var started = await _centre.Releases.PublishAsync(
            [ConfigCentre.Target(target)],
            new("ann", "") { Rollout = RolloutPlan.Named("canary") },
            default
        );
        var release = started.Plan.Number;
        await MoveAsync(release, RolloutState.Running, default(CanarySet).With([CanarySet.KeyOf(release, "canary")]));
        return release;
    }

    private async Task MoveAsync(long release, RolloutState next, CanarySet? canaries = null) =>
        await _centre.Store.UpdateAsync(
            ConfigRollouts.Moving,
            state =>
                TransitionEncoder.Encode(
                    state,
                    new(state.Rollout(release)! with { State = next }, canaries),
                    TransitionEncoder.Controller,
                    _centre.Time.GetUtcNow()
                ),
            default
        );

    private async Task<string> ReadAsync(string? instance)
    {
        var query = new ConfigQuery(
            ConfigCentre.Key("shop", "prod", "zone=a"),
            instance is null ? null : new(instance, "", 0, "")
        );
        return Assert.Single((await _centre.Reader.GetAsync(query, default)).Settings).Value;
    }
}
