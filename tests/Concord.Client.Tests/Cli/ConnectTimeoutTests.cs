using Concord.Cli;

namespace Concord.Tests.Cli;

public sealed class ConnectTimeoutTests
{
    [Theory]
    [InlineData(0.5, 0.5)]
    [InlineData(5, 2)]
    [InlineData(10, 2)]
    [InlineData(60, 12)]
    public void A_longer_timeout_gives_a_connection_more_time(double timeout, double expected) =>
        Assert.Equal(expected, Invocation.ConnectTimeoutOf(TimeSpan.FromSeconds(timeout), endpoints: 3).TotalSeconds);

    [Fact]
    public void A_single_endpoint_gets_half_of_the_time() =>
        Assert.Equal(5, Invocation.ConnectTimeoutOf(TimeSpan.FromSeconds(10), endpoints: 1).TotalSeconds);
}
