using System.Collections;
using Concord.Registry.Model;

namespace Concord.Tests.Registry;

/// <summary>The hub finds the views with a prefix that a change concerns.</summary>
public sealed class PrefixViewTests : IAsyncDisposable
{
    private readonly RegistryCentre _centre = new();

    public ValueTask DisposeAsync() => _centre.DisposeAsync();

    [Fact]
    public async Task The_changed_services_are_not_read_for_each_view()
    {
        string[] concerned = ["", "o", "order", "orders", "a", "shop-"];
        string[] prefixes = [.. concerned, "b", "orders-", "ordert", "shop-b", "z"];
        var entries = prefixes
            .Select(static prefix => InstanceQuery.From("", prefix, [], "", "", [], healthy: false, ""))
            .Select(query => _centre.Hub.Join(query, new(), null))
            .ToList();
        await _centre.RegisterAsync("orders", "a");
        var changed = new CountedNames { "shop-a", "orders", "audit" };

        _centre.Hub.Refresh(changed, _centre.View.Revision);

        Assert.Equal(
            concerned,
            entries.Where(entry => entry.Checked == _centre.View.Revision).Select(static entry => entry.Query.Prefix)
        );
        Assert.InRange(changed.Reads, 0, 1);
    }

    private sealed class CountedNames : HashSet<string>, IEnumerable<string>
    {
        public int Reads { get; private set; }

        IEnumerator<string> IEnumerable<string>.GetEnumerator()
        {
            Reads++;
            return GetEnumerator();
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
