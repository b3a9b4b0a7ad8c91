using Concord.Connectors;
using Concord.Mirrors;
using Concord.Settings;

namespace Concord.Tests.Mirrors;

/// <summary>Tests which hosts a server may connect to for a mirror.</summary>
public sealed class MirrorTargetsTests
{
    [Theory]
    [InlineData("http://127.0.0.1:2379", false, "", "redis://10.0.0.7", null)]
    [InlineData("http://0.0.0.0:2379", true, "", "redis://10.0.0.7", null)]
    [InlineData("http://0.0.0.0:2379", false, "", "redis://:p%40w@10.0.0.7:6379/0", "--mirror-targets 10.0.0.7.")]
    [InlineData("https://0.0.0.0:2379", false, "", "etcds://[fd00::1]:2379", "--mirror-targets fd00::1.")]
    [InlineData("http://0.0.0.0:2379", false, "cache.example", "rediss://u:p@Cache.example", null)]
    [InlineData("http://0.0.0.0:2379", true, "*.example,10.0.0.0/24", "redis://a.example,10.0.0.7", null)]
    [InlineData("http://0.0.0.0:2379", true, "*.example", "redis+sentinel://a.example,bexample/m", ",bexample ")]
    [InlineData("http://0.0.0.0:2379", true, "10.0.0.0/24", "redis://10.0.0.7,10.0.1.7", ",10.0.1.7 ")]
    [InlineData(
        "http://127.0.0.1:2379",
        true,
        "cache.example",
        "redis://cache.example@10.0.0.7",
        "--mirror-targets cache.example,10.0.0.7 "
    )]
    public void A_server_that_anybody_may_ask_goes_only_where_its_operator_allows(
        string listens,
        bool isAccessChecked,
        string allowed,
        string store,
        string? remedy
    )
    {
        var options = new ServerOptions
        {
            ListenClientUrls = [new(listens)],
            MirrorTargets = allowed.Split(',', StringSplitOptions.RemoveEmptyEntries),
        };
        var refused = Record.Exception(() => MirrorTargets.Require(options, store, isAccessChecked));
        Assert.Equal(remedy is null, refused is null);
        if (remedy is not null)
        {
            Assert.Contains(remedy, Assert.IsType<MirrorException>(refused).Remedy, StringComparison.Ordinal);
        }
    }
}
