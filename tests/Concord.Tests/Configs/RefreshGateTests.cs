using Concord.Server.Configs.Push;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Configs;

public sealed class RefreshGateTests
{
    [Fact]
    public async Task Calls_wait_for_a_refresh_and_the_next_one_pauses_only_for_them()
    {
        var time = new FakeTimeProvider();
        var gate = new RefreshGate(time);
        gate.Close();
        var passing = gate.PassAsync().AsTask();
        time.Advance(TimeSpan.FromMilliseconds(400));
        Assert.False(passing.IsCompleted);
        Assert.Equal(TimeSpan.FromMilliseconds(200), gate.Open());
        await passing;

        gate.Close();
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.Zero, gate.Open());
    }
}
