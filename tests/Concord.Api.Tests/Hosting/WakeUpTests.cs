using Concord.Admission;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Hosting;

public sealed class WakeUpTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly WakeUp _wakeUp = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_signals_of_a_round_end_one_wait()
    {
        _wakeUp.Signal();
        _wakeUp.Signal();
        Assert.True(WaitAsync().IsCompletedSuccessfully);

        var next = WaitAsync();
        Assert.False(next.IsCompleted);
        _wakeUp.Signal();
        await next.WaitAsync(Cancellation);
    }

    [Fact]
    public async Task Each_tick_ends_a_wait()
    {
        for (var i = 0; i < 3; i++)
        {
            var wait = WaitAsync();
            Assert.False(wait.IsCompleted);
            _time.Advance(Interval);
            await wait.WaitAsync(Cancellation);
        }
    }

    [Fact]
    public async Task A_stop_ends_the_wait_without_an_exception()
    {
        using var stopping = new CancellationTokenSource();
        var wait = _wakeUp.WaitAsync(_time, Interval, stopping.Token);
        Assert.False(wait.IsCompleted);

        await stopping.CancelAsync();

        await wait.WaitAsync(Cancellation);
    }

    private Task WaitAsync() => _wakeUp.WaitAsync(_time, Interval, Cancellation);
}
