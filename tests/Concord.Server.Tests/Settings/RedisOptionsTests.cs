using Concord.Server.CommandLine;
using Concord.Settings;

namespace Concord.Tests.Settings;

public sealed class RedisOptionsTests
{
    [Fact]
    public void The_redis_port_is_off_by_default()
    {
        Assert.Empty(Read().Options.ListenRedisUrls);
        var (options, problems) = Read(
            ("listen-redis-urls", "redis://127.0.0.1:6379,redis://localhost:6380"),
            ("redis-environment", "Prod"),
            ("redis-separator", ".")
        );
        Assert.Empty(problems);
        Assert.Equal([6379, 6380], options.ListenRedisUrls.Select(static url => url.Port));
        Assert.Equal(("prod", "."), (options.RedisEnvironment, options.RedisSeparator));
    }

    [Theory]
    [InlineData("listen-redis-urls", "http://127.0.0.1:6379", "write redis://HOST:PORT")]
    [InlineData("listen-redis-urls", "redis://127.0.0.1", "needs a port")]
    [InlineData("listen-redis-urls", "redis://example.org:6379", "write an IP address of this machine")]
    [InlineData("listen-redis-urls", "redis://127.0.0.1:6379/3", "nothing after it")]
    [InlineData(
        "listen-redis-urls",
        "rediss://127.0.0.1:6379",
        "set --cert-file and --key-file, or --auto-tls, or write redis"
    )]
    [InlineData("redis-environment", "a b", "Use letters a-z")]
    [InlineData("redis-separator", "a", "use one to four characters")]
    public void A_wrong_value_is_refused_with_the_remedy(string flag, string value, string remedy)
    {
        var problem = Assert.Single(Read((flag, value)).Problems).ToString();
        Assert.StartsWith("--" + flag, problem, StringComparison.Ordinal);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_that_others_reach_is_named_with_what_protects_it()
    {
        var open = new ServerOptions { ListenRedisUrls = [new("redis://0.0.0.0:6379")] };
        Assert.Equal(
            ["--listen-redis-urls", "--listen-redis-urls"],
            Exposure.Find(open, isAccessChecked: false).Select(static one => one.Where)
        );
        Assert.Contains(
            "rediss",
            Assert.Single(Exposure.Find(open, isAccessChecked: true)).What,
            StringComparison.Ordinal
        );
        Assert.Empty(
            Exposure.Find(open with { ListenRedisUrls = [new("rediss://0.0.0.0:6379")] }, isAccessChecked: true)
        );
        Assert.Empty(
            Exposure.Find(open with { ListenRedisUrls = [new("redis://127.0.0.1:6379")] }, isAccessChecked: false)
        );
    }

    [Fact]
    public void Tls_replaces_users_only_if_it_demands_a_certificate()
    {
        var encrypted = new ServerOptions
        {
            ListenRedisUrls = [new("rediss://0.0.0.0:6379")],
            ClientTls = new() { AutoTls = true },
        };

        Assert.Equal(encrypted.ListenRedisUrls, Exposure.NeedingUsers(encrypted));
        Assert.Empty(Exposure.NeedingUsers(encrypted with { ClientTls = new() { TrustedCaFile = "ca.crt" } }));
    }

    private static (ServerOptions Options, IReadOnlyList<OptionProblem> Problems) Read(
        params (string Flag, string Value)[] flags
    ) =>
        ServerOptionsReader.Read(flags.ToDictionary(static one => one.Flag, static one => one.Value), static _ => null);
}
