using Concord.Server.Configs.Model;
using Concord.Server.Configs.Push;
using Concord.Server.Configs.Views;
using Concord.Store;

namespace Concord.Tests.Configs;

/// <summary>A new view is resolved before the lock of the hub is taken. A release may come in between.</summary>
public sealed class ViewFamilyTests : IAsyncDisposable
{
    private readonly ConfigCentre _centre = new();
    private readonly ViewKey _key = ConfigCentre.Key("orders", "prod");

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task A_release_of_another_application_does_not_resolve_a_new_view_again()
    {
        var ready = await ResolveBeforeAsync("billing/prod");

        Assert.Same(ready, Join(ready, new VerySlowWork()));
    }

    [Theory]
    [InlineData("orders/prod")]
    [InlineData("orders/default")]
    public async Task A_new_view_that_has_changed_is_resolved_again_within_the_time_limit(string released)
    {
        var ready = await ResolveBeforeAsync(released);

        var refusal = Assert.Throws<StoreException>(() => Join(ready, new VerySlowWork()));

        Assert.Equal(StoreFailure.TooManyRequests, refusal.Failure);
        Assert.Contains(Join(ready, new StoppedTime()).Settings, static one => one.Key == "b");
    }

    private async Task<ResolvedView> ResolveBeforeAsync(string released)
    {
        await _centre.ReleaseAsync("orders/prod", "a=1\n");
        var ready = ResolvedView.Of(_centre.Store.State(), _key);
        await _centre.ReleaseAsync(released, "b=2\n");
        return ready;
    }

    private ResolvedView Join(ResolvedView ready, TimeProvider time)
    {
        var state = _centre.Store.State();
        return new ViewFamily(_key, state).Join(Labels.Empty, state, null, new(time), ready).Published.View;
    }

    private sealed class VerySlowWork : TimeProvider
    {
        private long _now;

        public override long GetTimestamp() => _now += 10 * TimestampFrequency;
    }

    private sealed class StoppedTime : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}
