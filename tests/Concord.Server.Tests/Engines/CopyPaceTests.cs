using Concord.Engines;
using Concord.Tests.Client;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Engines;

public sealed class CopyPaceTests
{
    [Fact]
    public async Task The_log_waits_only_while_it_is_far_ahead_of_a_running_copy()
    {
        var time = new FakeTimeProvider();
        var pace = new CopyPace(time);
        Assert.True(pace.WaitAsync(2 * CopyPace.AheadBytesMax).IsCompleted);
        pace.PieceSaved(100);
        Assert.True(pace.WaitAsync(CopyPace.AheadBytesMax).IsCompleted);

        var ahead = pace.WaitAsync(100);
        Assert.False(ahead.IsCompleted);
        pace.PieceSaved(100);
        await ahead.WaitAsync(Wait.Bound);

        var afterLastPiece = pace.WaitAsync(100);
        Assert.False(afterLastPiece.IsCompleted);
        time.Advance(CopyPace.WaitMax);
        await afterLastPiece.WaitAsync(Wait.Bound);
        Assert.True(pace.WaitAsync(100).IsCompleted);
    }
}
