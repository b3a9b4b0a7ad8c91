using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Rollouts;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Tests.Configs;
using Concord.Tests.Retention;

namespace Concord.Tests.Incidents;

public sealed class RolloutPassTests : HistoryTest
{
    private const string Prod = "shop/prod";

    private (string Stable, string Canary) Sides => (Centre.Line(Prod), Centre.Line(Prod, Incident.Canary));

    [Theory]
    [InlineData(Prod, RolloutState.Completed, "pool=50 time=9")]
    [InlineData(Prod, RolloutState.Aborted, "pool=10 time=9")]
    [InlineData("shop/default", RolloutState.Completed, "pool=50 time=9")]
    [InlineData("common/prod", RolloutState.Completed, "pool=50 time=9")]
    [InlineData("common/prod", RolloutState.Aborted, "pool=10 time=9")]
    public async Task A_release_of_other_keys_reaches_both_sides_and_survives_the_end(
        string layer,
        RolloutState end,
        string last
    )
    {
        var rollout = await StartAsync();
        var passing = await SetAsync(layer, "time", "9");
        Assert.Equal(("pool=10 time=9", "pool=50 time=9"), Sides);

        await Centre.MoveAsync(rollout, end);
        Assert.Equal((last, last), Sides);
        Assert.Equal("pool=10 time=9", Fixed(passing));
    }

    [Theory]
    [InlineData(Prod, "pool", "20")]
    [InlineData(Prod, "pool", "50")]
    [InlineData("shop/prod@zone=a", "pool", "20")]
    [InlineData(Prod, "size", "${pool}")]
    public async Task A_release_that_the_two_sides_would_get_differently_is_refused(
        string layer,
        string key,
        string value
    )
    {
        await StartAsync();

        var error = await ConfigErrors.Of(() => SetAsync(layer, key, value), ConfigErrorCode.Conflict, "targets");
        Assert.Contains($"it changes '{key}' too", error.Message, StringComparison.Ordinal);
        Assert.Equal(("pool=10", "pool=50"), Sides);
    }

    [Fact]
    public async Task A_release_must_be_valid_for_the_canaries()
    {
        await Centre.ReleaseAsync(Prod, "host=a\nport=1\n");
        await Centre.PutAsync(Prod, "host=a\nport=1\ntls=true\n");
        await Centre.StartRolloutAsync(Prod);
        await new ConfigSchemas(Centre.Store).PutAsync(
            "shop",
            """{"if":{"required":["tls"]},"then":{"required":["port"]}}""",
            "ann",
            null,
            Cancellation
        );
        await Centre.Drafts.EditAsync(Shop, [], ["port"], null, "ann", Cancellation);

        var error = await ConfigErrors.Of(() => Centre.PublishAsync(Prod), ConfigErrorCode.Conflict, "targets");
        Assert.Contains("not valid for its canaries", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pool", "10", 1)]
    [InlineData("pool", "50", 0)]
    [InlineData("time", "9", 0)]
    public async Task An_edit_of_a_held_key_names_the_rollout(string key, string value, int notes)
    {
        await StartAsync();

        var draft = await Centre.Drafts.EditAsync(Shop, [new(key, value)], [], null, "ann", Cancellation);
        Assert.Equal(
            notes,
            draft.Notes.Count(static one => one.StartsWith("Rollout 3 is changing 'pool'", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_second_rollout_of_a_view_waits()
    {
        await StartAsync();
        await Centre.PutAsync("shop/default", "time=9");

        await ConfigErrors.Of(() => Centre.StartRolloutAsync("shop/default"), ConfigErrorCode.Conflict, "targets");
    }

    [Fact]
    public async Task A_completion_that_was_planned_before_a_release_does_not_undo_it()
    {
        var rollout = await StartAsync();
        var completion = Incident.Transition(Centre.Store.State(), rollout, RolloutState.Completed, default);
        await SetAsync(Prod, "time", "9");

        Assert.Null(await Centre.Store.TryWriteAsync(completion.Transaction!, [], Cancellation));
    }

    [Fact]
    public async Task A_release_is_planned_again_if_the_rollout_completes_meanwhile()
    {
        var rollout = await StartAsync();
        await Centre.Drafts.EditAsync(Shop, [new("time", "9")], [], null, "ann", Cancellation);
        var completion = Incident.Transition(Centre.Store.State(), rollout, RolloutState.Completed, default);
        Centre.BeforeApply = () => Centre.Bare.Apply(new Concord.Mvcc.WriteCommand(completion.Transaction!));
        await Centre.PublishAsync(Prod);

        Assert.Equal(("pool=50 time=9", "pool=50 time=9"), Sides);
    }

    [Fact]
    public async Task A_rollback_passes_and_a_prune_keeps_both_sides()
    {
        var rollout = await StartAsync();
        await SetAsync(Prod, "time", "8");
        await SetAsync(Prod, "time", "9");
        await Centre.UndoAsync(Prod);
        await PruneAsync(new() { Keep = 1 });
        Assert.Equal(("pool=10 time=8", "pool=50 time=8"), Sides);

        await Centre.MoveAsync(rollout, RolloutState.Completed);
        await Centre.RevertAsync(rollout);
        Assert.Equal("pool=10 time=8", Centre.Line(Prod));
    }

    [Fact]
    public async Task A_passing_release_is_not_the_origin_of_the_held_key()
    {
        await StartAsync();
        var passing = await SetAsync(Prod, "time", "9");

        var state = Centre.Store.State();
        var origins = state.LastChanges(state.Head(Shop)!);
        Assert.Equal((2, passing), (origins["pool"], origins["time"]));
    }

    [Theory]
    [InlineData(true, "Applied")]
    [InlineData(false, "Rejected")]
    public async Task A_canary_answers_for_the_rollout_although_it_has_a_later_release(bool applies, string uptake)
    {
        var rollout = await StartAsync();
        var passing = await SetAsync(Prod, "time", "9");
        var connection = new PollConnection();
        Centre.Hub.Add(connection);
        var canary = await Centre.SubscribeAsync(
            connection,
            1,
            ConfigCentre.Key("shop", "prod"),
            new(Incident.Canary, "", 0, "")
        );
        var view = canary.Group.Published.View;
        canary.Take(new ApplyReport(view.Version, view.Release, applies, applies ? "" : "no", 0));

        var listed = await new MemberCensus(Centre.Store, Centre.Hub, rollout).ListAsync();
        Assert.Equal(
            (passing, true, uptake),
            (view.Release, view.IsStaged, $"{Assert.Single(listed.Subscribers!).Uptake}")
        );
    }

    [Fact]
    public async Task A_flag_goes_off_on_both_sides()
    {
        await Centre.SwitchAsync(Prod, "pay", true);
        await StartAsync();

        Assert.Empty((await Centre.SwitchAsync(Prod, "pay", false)).AbortedRollouts);
        Assert.Equal(("pay:enabled=false pool=10", "pay:enabled=false pool=50"), Sides);
    }

    [Theory]
    [InlineData("""{"pay":{"id":"pay","enabled":false}}""", "pay:enabled=false")]
    [InlineData("{}", "")]
    public async Task Turning_a_flag_off_aborts_the_rollout_that_turns_it_on(string stable, string last)
    {
        await Centre.PutAsync("shop/prod/flags", ConfigFormat.Json, stable);
        await Centre.PublishAsync(Prod);
        await Centre.PutAsync("shop/prod/flags", ConfigFormat.Json, """{"pay":{"id":"pay","enabled":true}}""");
        var rollout = await Centre.StartRolloutAsync(Prod);

        Assert.Equal([rollout], (await Centre.SwitchAsync(Prod, "pay", false)).AbortedRollouts);
        Assert.Equal((last, last), Sides);
    }

    [Theory]
    [InlineData("shop/default", "shop/prod/flags")]
    [InlineData(Prod, "shop/prod/flags@zone=a")]
    public async Task Turning_a_flag_off_aborts_a_rollout_that_turns_it_on_above(string layer, string above)
    {
        await Centre.SwitchAsync(layer, "pay", true);
        await Centre.SwitchAsync(layer, "pay", false);
        await Centre.PutAsync(above, ConfigFormat.Json, """{"pay":{"id":"pay","enabled":true}}""");
        var rollout = await Centre.StartRolloutAsync(Prod);

        Assert.Equal([rollout], (await Centre.SwitchAsync(layer, "pay", false)).AbortedRollouts);
    }

    [Fact]
    public async Task A_key_of_a_staged_document_cannot_become_secret()
    {
        await Centre.ReleaseAsync(Prod, "pool=10\npassword=old\n");
        await Centre.PutAsync(Prod, "pool=50\npassword=old\n");
        await Centre.StartRolloutAsync(Prod);
        await Centre.PutSecretAsync(Prod, "password", "old");

        var error = await ConfigErrors.Of(() => Centre.PublishAsync(Prod), ConfigErrorCode.Conflict, "targets");
        Assert.Contains("become secret", error.Message, StringComparison.Ordinal);
    }

    private async Task<long> StartAsync()
    {
        await Centre.PutAsync("common/prod", "# shared\n");
        await Centre.PutAsync("shop/prod/imports", ConfigFormat.Yaml, "- common\n");
        await Centre.PublishAsync("common/prod", Prod);
        await Centre.ReleaseAsync(Prod, "pool=10\n");
        await Centre.PutAsync(Prod, "pool=50\n");
        return await Centre.StartRolloutAsync(Prod);
    }

    private async Task<long> SetAsync(string layer, string key, string value)
    {
        await Centre.Drafts.EditAsync(ConfigCentre.Path(layer), [new(key, value)], [], null, "ann", Cancellation);
        return (await Centre.PublishAsync(layer.Split('@')[0])).Plan.Number;
    }

    private string Fixed(long release) =>
        string.Join(
            ' ',
            Configuration
                .Resolution.ResolvedView.Of(Centre.Store.State(), ConfigCentre.Key("shop", "prod", "", release))
                .Settings.Select(static one => $"{one.Key}={one.Value}")
        );
}
