using Concord.Configuration.Encryption;
using Concord.Tests.Approvals;

namespace Concord.Tests.Secrets;

public sealed class MaskedOutputTests
{
    [Fact]
    public async Task Effective_settings_for_scripts_never_have_masks()
    {
        await using var team = await Team.StartAsync(static options =>
            options with
            {
                Secrets = new() { Key = LocalMasterKey.Generate() },
            }
        );
        await team.OkAsync(
            "root",
            "config put shop/dev host=open",
            "config put shop/dev pw=hunter --secret",
            "config publish shop/dev -m m"
        );

        foreach (var output in (string[])["-o json", "-o yaml", "-o properties", "pw -o json", "pw -o value"])
        {
            await team.RefusedAsync("root", $"config get shop/dev {output}", "--reveal");
            await team.ShowsAsync("root", $"config get shop/dev {output} --reveal", "hunter");
        }

        await team.ShowsAsync("root", "config get shop/dev host -o json", "open");
        await team.ShowsAsync("root", "config get shop/dev", "(secret-");
    }
}
