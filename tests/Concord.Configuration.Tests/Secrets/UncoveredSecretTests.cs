using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Documents.Formats;
using Concord.Tests.Configs;

namespace Concord.Tests.Secrets;

public sealed class UncoveredSecretTests
{
    [Theory]
    [InlineData("limit=1", true)]
    [InlineData("limit=2\ntoken=own", false)]
    public async Task A_release_that_removes_a_key_is_checked_for_locked_out_roles(string after, bool isChecked)
    {
        await using var centre = new ConfigCentre();
        var change = new DocumentChange(
            ConfigCentre.Path("shop/prod"),
            1,
            new(ConfigFormat.Properties, "limit=1\ntoken=own"),
            new(ConfigFormat.Properties, after)
        );
        var context = new ChangeContext(
            centre.Store.State(),
            new(new("", ""), ChangeKind.Publish, [change]),
            new("", ""),
            default
        );

        Assert.Equal(isChecked, HarmSigns.MayLockOut(context));
    }
}
