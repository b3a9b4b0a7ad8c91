using Concord.Connectors;

namespace Concord.Tests.Mirrors;

public sealed class RedisAddressTests
{
    [Theory]
    [InlineData("redis://pw@Cache/2?ignored=a,b", "redis://cache:6379/2", "pw")]
    [InlineData("rediss://ann:a,b:c@one:1,[::1]", "rediss://one:1,[::1]:6379", "a,b:c")]
    [InlineData("rediss+sentinel://:pw@a,b:1/Main/3?sentinel-password=x", "rediss+sentinel://a:26379,b:1/Main/3", "pw")]
    public void An_address_is_shown_without_passwords(string url, string shown, string password)
    {
        Assert.Equal(shown, MirrorStores.Show(url));
        Assert.Equal(password, RedisAddress.Parse(url, out _)!.Password);
    }

    [Theory]
    [InlineData("redis://a,", "commas")]
    [InlineData("redis://:p@ss@a", "%40")]
    [InlineData("redis+sentinel://a/m&sentinel-password=x", "begin with '?'")]
    [InlineData("redis://a:26379/main", "for Sentinels")]
    [InlineData("redis+sentinel://a", "name of the master")]
    [InlineData("redis+sentinel://a/m?sentinel-password=x&y", "%26")]
    [InlineData("redis+sentinel://a/m?sentinel-password=x#y", "%23")]
    [InlineData("redis+sentinel://a/m?sentinel-user=x", "needs sentinel-password")]
    public void A_wrong_address_gets_a_remedy(string url, string remedy) =>
        Assert.Contains(remedy, MirrorStores.Problem(url, "orders"), StringComparison.Ordinal);

    [Fact]
    public void Any_password_works_if_it_is_escaped_and_is_never_shown()
    {
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var password = $"{random.GetString("1a,:/?#@&=%[] +ü", 3)}hush{random.GetString("1,:/?#@&", 2)}";
            var address = RedisAddress.Parse(UrlWith(Uri.EscapeDataString(password)), out _);
            Assert.Equal((seed, password, password), (seed, address?.Password, address?.SentinelPassword));

            var shown = RedisAddress.Parse(UrlWith(password), out var problem)?.ToString() ?? problem;
            Assert.False(shown.Contains("hush", StringComparison.Ordinal), $"seed {seed}: {shown}");
        }

        static string UrlWith(string password) => $"redis+sentinel://ann:{password}@a,b/m?sentinel-password={password}";
    }

    [Theory]
    [InlineData("::1:7000", "::1")]
    [InlineData(":7000", "sender")]
    [InlineData("?:7000", null)]
    [InlineData("a:70000", null)]
    public void A_redirection_names_a_node(string text, string? host) =>
        Assert.Equal(host, RedisRedirectException.NodeOf(text, "sender")?.Host);

    [Fact]
    public void Two_masters_of_the_same_sentinels_are_different_stores()
    {
        var one = new MirrorRecord("redis+sentinel://a,b/one", "orders", "prod", "orders", ":", Replaces: false);

        Assert.True(MirrorStores.Overlap(one, one with { Url = "redis+sentinel://b/one" }));
        Assert.False(MirrorStores.Overlap(one, one with { Url = "redis+sentinel://b/two" }));
    }
}
