using Concord.Documents.Formats;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Tests.Configs;

public sealed class JoinedQuotesUpgradeTests
{
    [Fact]
    public async Task A_release_that_older_members_cannot_parse_waits_for_them()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("shop/prod", ConfigFormat.Env, @"name='it'\''s'");
        centre.Bare.Level = FeatureLevel.Third;

        await Assert.ThrowsAsync<StoreException>(() => centre.PublishAsync("shop/prod"));

        centre.Bare.Level = FeatureLevel.Fourth;
        await centre.PublishAsync("shop/prod");
        Assert.Equal("name=it's", centre.Settings("shop", "prod"));
    }
}
