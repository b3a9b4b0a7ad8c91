using Concord.Shared.Routing;

namespace Concord.Tests.Routing;

public sealed class DocumentNodeTests
{
    /// <summary>
    /// A release builds this tree for each overlay of the gateway. With an index of the names it takes a fraction of a
    /// second here. A search through the siblings would need 45 billion comparisons.
    /// </summary>
    [Fact]
    public void A_key_is_found_without_a_search_through_its_siblings()
    {
        const int Count = 300_000;
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));

        var root = DocumentNode.FromSettings(Enumerable.Range(0, Count).Select(Setting));

        Assert.Equal(Count, root.Children.Count);
        Assert.True(root.TryGet("ROUTE-299999", out var last));
        Assert.Same(root.Children[^1], last);

        KeyValuePair<string, string> Setting(int number)
        {
            patience.Token.ThrowIfCancellationRequested();
            return new($"route-{number:D6}", "x");
        }
    }
}
