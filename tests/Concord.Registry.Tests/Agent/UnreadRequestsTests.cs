using Concord.Agent.Forwarding;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Agent;

public sealed class UnreadRequestsTests
{
    private const int Half = RequestWindow.BytesMax / 2;

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Streams_that_are_behind_share_the_room_for_their_requests()
    {
        var all = new UnreadRequests(_time);
        var first = all.Open(static () => new IOException());
        using var second = all.Open(static () => new IOException());
        using var quick = all.Open(static () => new IOException());
        first.Send(Half);
        await WaitForProcessAsync(first, UnreadRequests.BehindAfter);

        // Short waits add up, so a process cannot avoid the limit by reading a little.
        await WaitForProcessAsync(second, UnreadRequests.BehindAfter / 2);
        second.Send(1);
        await WaitForProcessAsync(second, UnreadRequests.BehindAfter / 2);
        Assert.Throws<IOException>(() => second.Send(Half));
        quick.Send(4 * Half);

        first.Dispose();
        second.Send(1);
    }

    [Fact]
    public async Task A_stream_is_reset_when_it_falls_behind_after_long_requests()
    {
        var write = new TaskCompletionSource();
        using var stream = new UnreadRequests(_time).Open(() =>
        {
            write.SetException(new IOException());
            return new IOException();
        });
        stream.Send(2 * Half);

        // The request may have been sent at the end of this wait.
        await WaitForServersAsync(stream);
        var passing = stream.PassAsync(write.Task);
        _time.Advance(UnreadRequests.BehindAfter);

        await Assert.ThrowsAsync<IOException>(() => passing);
    }

    [Fact]
    public async Task Requests_no_longer_count_when_the_stream_has_caught_up_after_them()
    {
        var resets = 0;
        using var stream = new UnreadRequests(_time).Open(() => new IOException($"{++resets}"));
        stream.Send(4 * Half);
        await WaitForServersAsync(stream);
        await WaitForServersAsync(stream);

        await WaitForProcessAsync(stream, UnreadRequests.BehindAfter);
        stream.Send(Half);

        Assert.Equal(0, resets);
    }

    private Task WaitForProcessAsync(UnreadRequests.Share stream, TimeSpan duration) =>
        WaitAsync(stream.PassAsync, duration);

    private Task WaitForServersAsync(UnreadRequests.Share stream) =>
        WaitAsync(stream.ReceiveAsync, UnreadRequests.CatchUp);

    private Task WaitAsync(Func<Task<bool>, Task> wait, TimeSpan duration)
    {
        var done = new TaskCompletionSource<bool>();
        var waiting = wait(done.Task);
        _time.Advance(duration);
        done.SetResult(true);
        return waiting;
    }
}
