using Concord.Client.Subscriptions;
using Concord.Extensions.Following;

namespace Concord.Tests.Extensions;

public sealed class KeyMappingTests
{
    [Theory]
    [InlineData(null, null, "Orders:Pricing:Discount", "Orders:Pricing:Discount")]
    [InlineData("orders:", null, "Orders:Pricing:Discount", "Pricing:Discount")]
    [InlineData("Orders", null, "Orders:Pricing:Discount", "Pricing:Discount")]
    [InlineData("Billing:", null, "Orders:Pricing:Discount", "Orders:Pricing:Discount")]
    [InlineData(null, "Remote", "Pricing:Discount", "Remote:Pricing:Discount")]
    [InlineData("Orders:", "Remote:", "Orders:Pricing:Discount", "Remote:Pricing:Discount")]
    public void Prefixes_come_off_and_on(string? trim, string? prefix, string key, string expected) =>
        Assert.Equal(expected, Assert.Single(new KeyMapping(trim, prefix).Map(Snapshot((key, "x")))).Key);

    [Fact]
    public void A_key_that_is_nothing_but_the_prefix_disappears() =>
        Assert.Empty(new KeyMapping("Orders", null).Map(Snapshot(("Orders", "x"))));

    [Fact]
    public void Of_keys_that_differ_in_case_only_the_last_in_byte_order_wins_in_whatever_order_they_come()
    {
        var mapping = new KeyMapping(null, null);

        Assert.Equal("lower", mapping.Map(Snapshot(("a", "lower"), ("A", "upper")))["A"]);
        Assert.Equal("lower", mapping.Map(Snapshot(("A", "upper"), ("a", "lower")))["A"]);
    }

    [Fact]
    public void Null_stays_null_through_a_delta_and_a_file()
    {
        var full = new Protocol.V1.EffectiveConfiguration
        {
            Version = "1",
            Settings =
            {
                new Protocol.V1.Setting { Key = "a", IsNull = true },
                new Protocol.V1.Setting { Key = "b" },
                new Protocol.V1.Setting { Key = "c", IsNull = true },
            },
        };
        var delta = new Protocol.V1.WatchConfigResponse.Types.Delta
        {
            Version = "2",
            Set =
            {
                new Protocol.V1.Setting { Key = "a" },
                new Protocol.V1.Setting { Key = "b", IsNull = true },
            },
        };
        var mapping = new KeyMapping(null, null);

        var first = SettingsSnapshot.From(full);
        var second = SettingsSnapshot.From(first.With(delta).ToMessage());

        Assert.Equal([("a", null), ("b", ""), ("c", null)], mapping.Map(first).Select(pair => (pair.Key, pair.Value)));
        Assert.Equal([("a", ""), ("b", null), ("c", null)], mapping.Map(second).Select(pair => (pair.Key, pair.Value)));
    }

    /// <summary>
    /// An environment may write a key with other capital letters than the defaults. A delta may have only the new
    /// spelling. The old one must not stay with its old value.
    /// </summary>
    [Theory]
    [InlineData("pricing:discount", "Pricing:Discount")]
    [InlineData("Pricing:Discount", "pricing:discount")]
    public void A_key_in_another_spelling_has_the_new_value(string before, string after)
    {
        var delta = new Protocol.V1.WatchConfigResponse.Types.Delta
        {
            Version = "2",
            Set =
            {
                new Protocol.V1.Setting { Key = after, Value = "new" },
            },
        };

        var snapshot = Snapshot((before, "old"), ("a", "1")).With(delta);

        Assert.Equal("new", new KeyMapping(null, null).Map(snapshot)["Pricing:Discount"]);
        Assert.Equal(2, snapshot.Settings.Count);
    }

    private static SettingsSnapshot Snapshot(params (string Key, string Value)[] settings) =>
        new(settings.ToDictionary(pair => pair.Key, pair => pair.Value), "v", 1, 1, []);
}
