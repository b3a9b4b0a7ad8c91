using Concord.Admission;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Hosting;

public sealed class SharedTicksTests
{
    [Theory]
    [InlineData(0, 1000, 1000)]
    [InlineData(300, 1000, 700)]
    [InlineData(300, 500, 200)]
    [InlineData(1004, 1000, 996)]
    // A timer that has fired a little early waits for the following tick.
    [InlineData(996, 1000, 1004)]
    public void Timers_that_begin_at_any_time_fire_at_a_multiple_of_their_interval(int now, int interval, int wait)
    {
        var time = new FakeTimeProvider();
        time.Advance(TimeSpan.FromMilliseconds(now));

        Assert.Equal(wait, time.UntilTick(TimeSpan.FromMilliseconds(interval)).TotalMilliseconds, tolerance: 0.1);
    }
}
