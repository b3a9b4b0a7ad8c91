namespace Concord.IntegrationTests.Upgrades;

[SystemTest]
public sealed class HelpReaderTests
{
    [Fact]
    public async Task Arguments_that_fill_several_lines_are_no_commands()
    {
        var lines = await HelpReader.OfAsync(Built.CommandLine, "role");

        Assert.Equal(
            [
                "concord role",
                "concord role add",
                "concord role delete",
                "concord role grant",
                "concord role grant-config",
                "concord role list",
                "concord role list-config",
                "concord role revoke",
                "concord role revoke-config",
                "concord role show",
            ],
            lines.Where(line => !line.Contains(" -", StringComparison.Ordinal)).Order(StringComparer.Ordinal)
        );
        Assert.Contains("concord role grant --prefix", lines);
    }
}
