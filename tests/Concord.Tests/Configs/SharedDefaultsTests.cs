using Concord.Server.Configs.Documents;
using Concord.Server.Configs.Model;

namespace Concord.Tests.Configs;

public sealed class SharedDefaultsTests
{
    [Theory]
    [InlineData("url=${db}\n")]
    [InlineData("db=x\nurl=${zone}\n")]
    public async Task A_shared_setting_stays_filled_in_where_only_defaults_serve_an_importer(string shared)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shared/default", "db=x\nurl=${db}\n");
        await centre.ReleaseAsync("shared/prod", "db=y\nzone=eu\n");
        await centre.PutAsync("shop/default/imports", ConfigFormat.Text, "shared\n");
        await centre.ReleaseAsync("shop/default", "a=1\n");

        var error = await ConfigErrors.Of(
            () => centre.ReleaseAsync("shared/default", shared),
            ConfigErrorCode.UnresolvedReference,
            "targets"
        );

        Assert.Contains("as shop/default sees it", error.Message, StringComparison.Ordinal);
        Assert.Equal("a=1 db=x url=x", centre.Settings("shop", "dev"));
    }
}
