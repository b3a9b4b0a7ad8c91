using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// The time of a list of instances. Clients ignore a list whose time is below that of their own, which may be Nacos'
/// clock in milliseconds. So it is the revision, which never goes back, plus an offset. Thread-safe.
/// </summary>
internal sealed partial class NacosClock(IStore store, ILogger<NacosClock> logger)
{
    /// <summary>It makes each time one after the year 2286.</summary>
    private const long Offset = 10_000_000_000_000;

    private readonly Lock _lock = new();
    private Task _recording = Task.CompletedTask;

    /// <summary>Older members send the revision alone, so the offset begins when none of them can return.</summary>
    public long TimeOf(long revision) => revision + (store.View.HasPermanently(Feature.NacosTime) ? Offset : 0);

    /// <summary>Any audit entry makes an upgrade final, but a fleet may arrive before the first one.</summary>
    public Task StartAsync()
    {
        if (store.View.HasPermanently(Feature.NacosTime) || !store.Status.HasLeader || !store.Has(Feature.NacosTime))
        {
            return Task.CompletedTask;
        }

        lock (_lock)
        {
            return _recording = _recording.IsCompleted ? RecordAsync() : _recording;
        }
    }

    [LoggerMessage(10701, LogLevel.Warning, "Clients that come from Nacos may ignore their lists for now: {Reason}")]
    private static partial void LogNotRecorded(ILogger logger, string reason);

    private async Task RecordAsync()
    {
        try
        {
            await store.RecordAsync(new("cluster.upgrade", "cluster"), CancellationToken.None);
        }
        catch (StoreException e)
        {
            // Lists must also be served if nothing can be written. The next one tries again.
            LogNotRecorded(logger, e.Message);
        }
    }
}
