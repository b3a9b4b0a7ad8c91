using Concord.Configuration.Drafts;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>The editor of one application must not make the list of all applications too long.</summary>
public sealed class EnvironmentLimitTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_a_draft_in_a_further_environment_is_refused()
    {
        await using var centre = new ConfigCentre();
        var drafts = new ConfigDrafts(centre.Store, centre.Time) { EnvironmentsMax = 2 };
        await EditAsync("shop/one");
        await EditAsync("shop/one/limits");
        await centre.Releases.PublishAsync([ConfigCentre.Target("shop/one")], new("ann", "", false), Cancellation);
        await EditAsync("shop/two");

        var refused = await Assert.ThrowsAsync<ConfigException>(() => EditAsync("shop/three"));

        Assert.Equal(ConfigErrorCode.TooLarge, refused.Error.Code);
        await EditAsync("shop/one/routes");
        await EditAsync("shop/two/limits");
        await EditAsync("orders/three");

        Task EditAsync(string path) =>
            drafts.EditAsync(ConfigCentre.Path(path), [new("limit", "1")], [], null, "ann", Cancellation);
    }
}
