using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Tests.Configs;

namespace Concord.Tests.Approvals;

public sealed class RequiredRolloutTests : IAsyncDisposable
{
    private static readonly RolloutSettings Custom = new(
        ["5", "25"],
        BakeMs: 60_000,
        TimeoutMs: 180_000,
        TolerancePercent: 10
    );

    private readonly ConfigCentre _centre = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("", "steps 5%,25%,100%, bake 60 s, gate timeout 180 s, tolerate 10%")]
    [InlineData("canary", "steps 5%,25%,100%, bake 60 s, gate timeout 180 s, tolerate 10%")]
    [InlineData("restart", "steps 5%,25%,100%, bake 300 s, gate timeout 300 s, tolerate 10%")]
    public async Task A_rollout_takes_its_defaults_from_the_policy(string strategy, string expected)
    {
        await SetAsync("*/prod", "canary", Custom);

        Assert.Equal(expected, await StartAsync(strategy, new()));
    }

    [Fact]
    public async Task A_rollout_may_be_more_careful_but_not_less()
    {
        await SetAsync("*/prod", "canary", Custom);

        foreach (var weaker in (RolloutSettings[])[new(["10", "50"]), new(BakeMs: 59_000), new(TolerancePercent: 11)])
        {
            await ConfigErrors.Of(() => StartAsync("", weaker), ConfigErrorCode.RolloutRequired, "");
        }

        Assert.Equal(
            "steps 5%,25%,100%, bake 61 s, gate timeout 1 s",
            await StartAsync("", new(BakeMs: 61_000, TimeoutMs: 1_000, TolerancePercent: 0))
        );
    }

    [Fact]
    public async Task The_settings_of_one_policy_do_not_weaken_another()
    {
        await SetAsync("*/prod", "canary", null);
        await SetAsync("orders/*", "restart", new(["60", "70", "80"], 1_000, 900_000, 50));

        Assert.Equal("steps 10%,50%,100%, bake 300 s, gate timeout 900 s", await StartAsync("", new()));
    }

    [Fact]
    public async Task A_policy_without_settings_does_not_shorten_a_rollout_that_names_no_strategy()
    {
        await SetAsync("*/prod", "quick", null);

        Assert.Equal("steps 10%,50%,100%, bake 300 s, gate timeout 120 s", await StartAsync("", new()));
    }

    [Fact]
    public async Task An_edit_keeps_the_other_settings_and_zero_clears_one()
    {
        await SetAsync("*/prod", "canary", Custom);

        Assert.Equal(
            "bake 60 s, tolerate 10%",
            $"{(await SetAsync("*/prod", "linear", new([], TimeoutMs: 0))).Rollout}"
        );
        Assert.Null((await SetAsync("*/prod", "", null)).Rollout);
        await ConfigErrors.Of(() => SetAsync("*/prod", null, Custom), ConfigErrorCode.InvalidRequest, "strategy");
        await ConfigErrors.Of(
            () => SetAsync("*/prod", "quick", new(BakeMs: 1)),
            ConfigErrorCode.InvalidRequest,
            "rollout.bake_ms"
        );
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("quick", 10)]
    [InlineData("canary", 300)]
    public async Task A_person_replaces_the_bake_time_of_a_strategy_but_not_that_of_a_policy(string required, int bake)
    {
        await SetAsync("*/prod", required, null);

        Assert.Equal(
            $"steps 10%,50%,100%, bake {bake} s, manual, gate timeout 120 s",
            await StartAsync("", new(Manual: true))
        );
    }

    [Fact]
    public async Task One_policy_that_requires_a_person_is_enough()
    {
        await SetAsync("*/prod", "canary", null);
        await SetAsync("orders/*", "quick", new(Manual: true));

        await ConfigErrors.Of(() => StartAsync("", new(Manual: false)), ConfigErrorCode.RolloutRequired, "");
        await ConfigErrors.Of(
            () => StartAsync("", new(BakeMs: 1_000, Manual: true)),
            ConfigErrorCode.RolloutRequired,
            ""
        );
        Assert.Equal("steps 10%,50%,100%, bake 300 s, manual, gate timeout 120 s", await StartAsync("", new()));
    }

    private Task<PublishPolicy> SetAsync(string pattern, string? strategy, RolloutSettings? settings) =>
        new ConfigPolicies(_centre.Store).SetAsync(pattern, new(Strategy: strategy, Rollout: settings), Stop);

    /// <returns>The settings of the stored rollout.</returns>
    private async Task<string> StartAsync(string strategy, RolloutSettings settings)
    {
        await _centre.PutAsync("orders/prod", "a=1");
        var request = new ReleaseRequest("ann", "") { Rollout = RolloutPlan.From(strategy, settings, "plan") };
        await _centre.Releases.PublishAsync([ConfigCentre.Target("orders/prod")], request, Stop);
        var plan = _centre.Store.State().Rollout(1)!.Plan;
        return $"{new RolloutSettings(plan.Steps, plan.BakeMs, plan.TimeoutMs, plan.TolerancePercent, plan.Manual)}";
    }
}
