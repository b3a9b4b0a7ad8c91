using Concord.Tests.Approvals;

namespace Concord.Tests.Overviews;

public sealed class ManyPlacesTests
{
    [Fact]
    public async Task Each_distinct_diff_is_printed_once_with_a_count()
    {
        await using var team = await Team.StartAsync();
        foreach (var environment in (string[])["a", "b", "c", "d", "e"])
        {
            await team.OkAsync("root", $"config put shop/{environment} size={(environment == "e" ? 2 : 1)}");
        }

        var published = await team.OkAsync("root", "config publish --all -m m");
        await team.OkAsync("root", "config put shop/default rate=5");
        var preview = await team.OkAsync("root", "config publish shop/default --dry-run");

        Assert.Contains(
            """
            4 configurations
            shop/a/application  shop/b/application  shop/c/application
            shop/d/application
              + size  1
            shop/e/application
              + size  2
            """,
            published,
            StringComparison.Ordinal
        );
        Assert.Matches(@"Effective values:\n[^\n]+ and \d more\n  \+ rate  5\n$", preview);
        await team.ShowsAsync("root", "config history shop", "shop/c/application and 2 more");
    }
}
