using System.Buffers.Text;
using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Registry.Planning;
using Concord.Store;

namespace Concord.Api.Compatible.Nacos;

/// <summary>
/// The time of a list of instances. Clients ignore a list whose time is below that of their own, which may come from
/// another member, another cluster or Nacos. So it is the revision plus a stored offset, which all members share. The
/// offset only grows, and keeps the sum near the clock in microseconds. That is above Nacos' milliseconds, and advances
/// faster than any revision. Thread-safe.
/// </summary>
internal sealed partial class NacosClock(IStore store, ILogger<NacosClock> logger)
{
    /// <summary>Data of release 0.4 implies this offset. It holds until another one is stored.</summary>
    private const long FixedOffset = 10_000_000_000_000;

    /// <summary>Its value is the offset, a space, and the offset of the revisions before it.</summary>
    private static readonly byte[] Key = "/concord/nacos/v1/clock"u8.ToArray();

    /// <summary>The offset is written at most this often, and only while clients ask for lists.</summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromMinutes(1);

    /// <summary>Lists must also be served while a write hangs.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private Task _writing = Task.CompletedTask;
    private Task _waiting = Task.CompletedTask;

    /// <summary>The first list after a start allows no lag, because a restore may have reused revisions.</summary>
    private volatile bool _hasAdvanced;

    public long TimeOf(long revision) => revision + OffsetAt(store.View, revision);

    /// <summary>Catches up with the clock. Call it before reading a list.</summary>
    public Task AdvanceAsync()
    {
        var view = store.View;
        var wanted =
            ((store.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond) - view.Revision;
        if (
            wanted - OffsetAt(view, view.Revision) <= (_hasAdvanced ? LagMax.TotalMicroseconds : 0)
            || !store.Status.ReceivesChanges
        )
        {
            return Task.CompletedTask;
        }

        lock (_lock)
        {
            if (_writing.IsCompleted)
            {
                _writing = WriteAsync(view, wanted);
                _waiting = Task.WhenAny(_writing, Task.Delay(WaitMax, store.Time));
            }

            return _waiting;
        }
    }

    /// <summary>A list that was read before the offset grew must not pass the lists that were read after it.</summary>
    private static long OffsetAt(KeySpaceView view, long revision) =>
        view.Get(Key) is { } stored
        && Utf8Parser.TryParse(stored.ValueSpan, out long offset, out var length)
        && Utf8Parser.TryParse(stored.ValueSpan[length..].TrimStart((byte)' '), out long former, out _)
            ? (revision >= stored.ModRevision ? offset : former)
            : (view.HasPermanently(FeatureLevel.Fourth) ? FixedOffset : 0);

    [LoggerMessage(10701, LogLevel.Warning, "Clients that come from Nacos may ignore their lists for now: {Reason}")]
    private static partial void LogNotRecorded(ILogger logger, string reason);

    private async Task WriteAsync(KeySpaceView view, long offset)
    {
        var value = Encoding.ASCII.GetBytes(FormattableString.Invariant($"{offset} {OffsetAt(view, view.Revision)}"));
        var unchanged = RegistryPlan.At(Key, view.Get(Key)?.ModRevision ?? 0);
        var write = new WriteCommand(new TransactionOperation([unchanged], [new PutOperation(Key, value)], []))
        {
            Caller = Caller.Server,
        };
        try
        {
            var result = await store.ProposeOverQuotaAsync(write, CancellationToken.None);
            _hasAdvanced |= result.Result is TransactionResult { Succeeded: true };

            // This thread also completes the calls of others.
            await Task.Yield();
        }
        catch (StoreException e)
        {
            // Lists must also be served if nothing can be written. The next one tries again.
            LogNotRecorded(logger, e.Message);
        }
    }
}
