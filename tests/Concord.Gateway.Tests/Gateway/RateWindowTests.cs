using Concord.Gateway.Routes;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Gateway;

public sealed class RateWindowTests
{
    [Theory]
    [InlineData(100)]
    [InlineData(1_000)]
    [InlineData(3_600_000)]
    public void Each_window_admits_its_requests_and_a_pause_saves_up_nothing(int milliseconds)
    {
        var (time, per) = (new FakeTimeProvider(), TimeSpan.FromMilliseconds(milliseconds));
        var window = new RateWindow(new(20, per));
        time.Advance(per / 20);
        for (var round = 0; round < 5; round++)
        {
            Assert.Equal(20, Admitted());
            time.Advance(per * 0.9);
            Assert.Equal(0, Admitted());
            time.Advance(per * 0.1);
        }

        time.Advance(per * 50);
        Assert.Equal(20, Admitted());

        int Admitted() => Enumerable.Range(0, 100).Count(_ => window.TryTake(time));
    }
}
