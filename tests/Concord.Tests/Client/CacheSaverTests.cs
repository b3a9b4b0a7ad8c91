using Concord.Client.Cache;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.Client;

public sealed class CacheSaverTests
{
    [Fact]
    public async Task A_slow_disk_takes_no_thread_of_the_pool_and_each_file_waits_once()
    {
        var patience = RestServer.Patience;
        using var disk = new ManualResetEventSlim();
        var begun = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        List<string> written = [];
        CacheSaver first = new(() => written.Add("first")),
            flushed = new(() => written.Add("flushed"));
        new CacheSaver(() =>
        {
            begun.SetResult(Thread.CurrentThread.IsThreadPoolThread);
            disk.Wait(patience);
        }).Request();
        var isInPool = await begun.Task.WaitAsync(patience);

        first.Request();
        first.Request();
        flushed.Request();
        var flushing = flushed.FlushAsync();
        disk.Set();
        await flushing.WaitAsync(patience);
        await first.FlushAsync().WaitAsync(patience);

        Assert.False(isInPool);
        Assert.Equal(["flushed", "first"], written);
    }

    [Fact]
    public async Task A_file_is_written_again_after_a_failure()
    {
        var tries = 0;
        var saver = new CacheSaver(() => ArgumentOutOfRangeException.ThrowIfZero(tries++));

        saver.Request();
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(saver.FlushAsync);
        saver.Request();
        await saver.FlushAsync().WaitAsync(RestServer.Patience);

        Assert.Equal(2, tries);
    }
}
