using Concord.Configuration.Approvals;
using Concord.Configuration.Releases;
using Concord.Configuration.Reviews;
using Concord.Documents.Formats;
using Concord.Tests.Configs;
using static Concord.Tests.Configs.ConfigCentre;

namespace Concord.Tests.Approvals;

/// <summary>Production needs an approval. Other releases are made in an emergency, so that they need none.</summary>
public sealed class UnrelatedReleaseTests : IAsyncLifetime
{
    private readonly ConfigCentre _centre = new();

    private ConfigReviews Reviews => new(_centre.Store, _centre.Time, _centre.Releases);

    public async ValueTask InitializeAsync()
    {
        await _centre.ReleaseAsync("shop/default", "host=old\nport=1");
        await _centre.ReleaseAsync("shop/prod", "pool=1");
        await new ConfigPolicies(_centre.Store).SetAsync("*/prod", new(Approvals: 1), default);
    }

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Theory]
    [InlineData("shop/default", "shop/prod/flags", "pay:enabled=false", true)]
    [InlineData("shop/prod", "shop/prod/flags", "pay:enabled=false", true)]
    [InlineData("shop/prod", "shop/prod/db", "user=shop", true)]
    [InlineData("shop/prod", "shop/prod", "pool=2", true)]
    [InlineData("shop/prod", "shop/prod", "added=1", true)]
    [InlineData("shop/prod", "shop/prod/application@zone=eu", "pool=2", true)]
    [InlineData("shop/default", "shop/pr-17", "pool=2", true)]
    [InlineData("shop/default", "cart/dev/imports", "shop", true)]
    [InlineData("mail/prod/db", "mail/prod", "pool=2", true)]
    [InlineData("mail/prod", "mail/prod", "pool=2", true)]
    [InlineData("shop/default", "cart/prod/imports", "shop", false)]
    [InlineData("shop/default", "shop/prod", "host=own", false)]
    [InlineData("shop/prod", "shop/default", "host=other", false)]
    [InlineData("shop/prod", "shop/prod/db", "url=${host}", false)]
    [InlineData("shop/prod", "shop/prod/application@zone=eu", "url=${host}", false)]
    public async Task An_approval_lasts_until_its_effect_on_production_changes(
        string reviewed,
        string path,
        string setting,
        bool lasts
    )
    {
        await ApproveAsync(reviewed);

        await ReleaseAsync(path, setting);

        Assert.Equal(lasts ? "ready" : "waiting", await StateAsync());
    }

    [Fact]
    public async Task An_approval_that_covers_each_view_stays_valid()
    {
        await ReleaseAsync("shop/prod/db", "user=shop");
        await ApproveAsync("shop/prod");
        var state = _centre.Store.State();
        var review = ApprovalRecords.Review(state, 1)! with { IsNarrow = false };
        var plan = new ReviewView(state, review, new("", "amy"), _centre.Time.GetUtcNow()).Check.Fingerprint;
        Assert.NotEqual(review.Timeline[0].Plan, plan);

        review = review with { Timeline = [.. review.Timeline.Select(one => one with { Plan = plan })] };
        await _centre.Store.WriteAsync(ApprovalRecords.Save(state, review), [], default);

        Assert.Equal("ready", await StateAsync());
    }

    private async Task ApproveAsync(string path)
    {
        await _centre.Drafts.EditAsync(Path(path), [new("host", "new")], [], null, "eve", default);
        await Reviews.RequestAsync([Target(path)], 0, new("eve", "Why"), default);
        Assert.Equal("ready", (await Reviews.ActAsync(1, "approve", new("amy"), default)).Review.State);
    }

    private async Task ReleaseAsync(string path, string setting)
    {
        await (
            setting.Split('=') is [var key, var value]
                ? _centre.Drafts.EditAsync(Path(path), [new(key, value)], [], null, "sam", default)
                : _centre.PutAsync(path, ConfigFormat.Yaml, $"- {setting}", "sam")
        );
        await _centre.Releases.PublishAsync(
            [Target(string.Join('/', path.Split('/')[..2]))],
            new ReleaseRequest("sam", "") { Emergency = "now" },
            default
        );
    }

    private async Task<string> StateAsync() => (await Reviews.GetAsync(1, "", default)).Review.State;
}
