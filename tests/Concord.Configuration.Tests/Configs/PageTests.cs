using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class PageTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public void The_pages_together_are_the_list(int limit)
    {
        string[] names = ["billing", "orders", "orders-eu", "stock", "web"];
        var seen = new List<string>();
        var after = "";
        do
        {
            var (items, next) = Page.From(limit, after).Of(names, static name => name);
            Assert.InRange(items.Count, 1, limit);
            seen.AddRange(items);
            after = next;
        } while (after.Length > 0 && seen.Count < 2 * names.Length);

        Assert.Equal(names, seen);
    }

    [Fact]
    public void A_page_goes_on_where_the_previous_one_ended_even_if_that_item_is_gone() =>
        Assert.Equal(
            ["stock", "web"],
            Page.From(0, "orders").Of(["billing", "stock", "web"], static name => name).Items
        );
}
