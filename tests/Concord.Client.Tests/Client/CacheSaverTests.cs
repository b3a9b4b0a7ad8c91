using Concord.Client.Cache;
using Concord.Tests.Configs.Rest;
using Concord.Tests.Tls;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Client;

public sealed class CacheSaverTests : IDisposable
{
    private readonly RecordedLog _log = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task A_slow_disk_takes_no_thread_of_the_pool_and_each_file_waits_once()
    {
        var patience = RestServer.Patience;
        using var disk = new ManualResetEventSlim();
        var begun = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        List<string> written = [];
        CacheSaver first = new(() => written.Add("first"), _log),
            flushed = new(() => written.Add("flushed"), _log);
        new CacheSaver(
            () =>
            {
                begun.SetResult(Thread.CurrentThread.IsThreadPoolThread);
                disk.Wait(patience);
            },
            _log
        ).Request();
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
    public async Task A_failure_is_logged_and_the_file_is_written_again()
    {
        var tries = 0;
        var saver = new CacheSaver(() => ArgumentOutOfRangeException.ThrowIfZero(tries++), _log);

        saver.Request();
        await saver.FlushAsync().WaitAsync(RestServer.Patience);
        saver.Request();
        await saver.FlushAsync().WaitAsync(RestServer.Patience);

        Assert.Equal(2, tries);
        Assert.Equal(["A last known good file could not be saved"], _log.Warnings);
    }

    /// <summary>An exception on the thread of the files would end the process of the user's service.</summary>
    [Fact]
    public async Task A_log_that_throws_fails_only_the_flush()
    {
        var saver = new CacheSaver(static () => throw new InvalidOperationException(), new ClosedLog());

        saver.Request();

        await Assert.ThrowsAsync<ObjectDisposedException>(saver.FlushAsync);
    }

    private sealed class ClosedLog : ILogger
    {
        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => throw new ObjectDisposedException(nameof(ClosedLog));
    }
}
