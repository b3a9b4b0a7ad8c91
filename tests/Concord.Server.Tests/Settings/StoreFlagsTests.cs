using Concord.Server.CommandLine;
using Concord.Settings;

namespace Concord.Tests.Settings;

public sealed class StoreFlagsTests
{
    [Theory]
    [InlineData("--mirror-targets", "cache,*.redis.svc,10.4.0.0/16,fd00::1", null)]
    [InlineData("--mirror-targets", "cache:6379", "'cache:6379' is not a host")]
    [InlineData("--mirror-tls", "rediss://cache=tls", "'rediss://cache' is not a host")]
    [InlineData("--engine-tls", "none", "'none' is not a directory with ca.crt, or with tls.crt and tls.key")]
    public void A_value_is_checked_at_the_start(string option, string value, string? problem)
    {
        var options = new ServerOptions();
        var flag = ServerFlags.All.Single(one => one.Option == option);

        Assert.Equal(problem, flag.Set(ref options, value)?.Split(';')[0]);
    }
}
