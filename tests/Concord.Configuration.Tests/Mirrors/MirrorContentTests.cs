using Concord.Connectors;
using Concord.Mirrors;
using Concord.Tests.Configs;

namespace Concord.Tests.Mirrors;

/// <summary>A mirror gets all settings or none, and only at the place that its address names.</summary>
[SystemTest]
public sealed class MirrorContentTests
{
    [Theory]
    [InlineData("other/prod", "a=1", "Nothing is published for orders/prod")]
    [InlineData("orders/prod", "a.b=1\na_b=2", "Two settings would both be 'a_b'")]
    [InlineData("orders/prod", "a.b=1", "The separator has more than 16 characters", 17)]
    public async Task A_mirror_keeps_its_settings_if_it_would_lose_some(
        string place,
        string settings,
        string reason,
        int separatorLength = 1
    )
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var mirror = MirrorStores.Open(redis.Url, "orders");
        await mirror.ReplaceAsync(new(1, "here/orders/prod", new Dictionary<string, string> { ["old"] = "1" }));
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync(place, settings);
        var writer = new MirrorWriter(
            centre.Reader,
            "here",
            new(redis.Url, "orders", "prod", "orders", new string('_', separatorLength), Replaces: false),
            mirror,
            centre.Admission
        );

        var error = await Assert.ThrowsAsync<MirrorException>(() => writer.WriteAsync(false, default));

        Assert.StartsWith(reason, error.Message, StringComparison.Ordinal);
        Assert.Equal("old", Assert.Single(await mirror.ReadValuesAsync(default)).Key);
    }

    [Fact]
    public async Task Settings_go_to_the_redis_database_of_the_address()
    {
        await using var redis = await RealStore.StartAsync("redis");
        await using var usual = MirrorStores.Open(redis.Url, "orders");
        await using var third = MirrorStores.Open($"{redis.Url}/3", "orders");

        await third.ReplaceAsync(new(1, "here/orders/prod", new Dictionary<string, string> { ["a"] = "1" }));

        Assert.Equal("1", (await third.ReadValuesAsync(default))["a"]);
        Assert.Null(await usual.ReadAsync(default));
    }
}
