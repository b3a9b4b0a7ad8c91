using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Store;

namespace Concord.Tests.Configs;

/// <summary>A new view is resolved before the lock of the hub is taken. A release may come in between.</summary>
public sealed class ViewFamilyTests : IAsyncDisposable
{
    private readonly ConfigCentre _centre = new();
    private readonly ViewKey _key = ConfigCentre.Key("orders", "prod");

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("billing/prod", false)]
    [InlineData("orders/test", false)]
    [InlineData("orders/prod", true)]
    [InlineData("orders/default", true)]
    public async Task Only_a_release_in_its_scopes_makes_a_view_outdated(string released, bool isBehind)
    {
        await _centre.ReleaseAsync("orders/prod", "a=1\n");
        var family = new ViewFamily(_key, _centre.Store.State(), new(new StoppedTime()), null);

        await _centre.ReleaseAsync(released, "b=2\n");
        await _centre.ReleaseAsync("shipping/prod", "c=3\n");

        Assert.Equal(isBehind, family.IsBehind(_centre.Store.State()));
    }

    [Fact]
    public async Task A_view_that_was_resolved_already_needs_no_time()
    {
        await _centre.ReleaseAsync("orders/prod", "a=1\n");
        var ready = ResolvedView.Of(_centre.Store.State(), _key);

        Assert.Same(ready, Join(ready, new VerySlowWork()));
    }

    [Fact]
    public async Task Another_view_is_resolved_within_the_time_limit()
    {
        await _centre.ReleaseAsync("orders/prod", "a=1\n");

        var refusal = Assert.Throws<StoreException>(() =>
            new ViewFamily(_key, _centre.Store.State(), new(new VerySlowWork()), null)
        );

        Assert.Equal(StoreFailure.TooManyRequests, refusal.Failure);
        Assert.Equal("a", Assert.Single(Join(null, new StoppedTime()).Settings).Key);
    }

    private ResolvedView Join(ResolvedView? ready, TimeProvider clock)
    {
        var (state, time) = (_centre.Store.State(), new RefreshTime(clock));
        return new ViewFamily(_key, state, time, ready).Join(Labels.Empty, state, null, time, ready).Published.View;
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
