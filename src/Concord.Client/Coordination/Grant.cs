using Concord.Client.Kv;
using Concord.Client.Leases;

namespace Concord.Client.Coordination;

/// <summary>A lock, a permit or a leadership. It is held until it is disposed or lost. Thread-safe.</summary>
public abstract class Grant : IAsyncDisposable
{
    private readonly QueueEntry _entry;
    private readonly CancellationTokenSource _lost;
    private readonly CancellationTokenSource _watching = new();
    private readonly Task _watch;
    private int _disposing;

    private protected Grant(CoordinationCalls calls, string name, QueueEntry entry, long revision)
    {
        (Calls, Name, _entry) = (calls, name, entry);
        _lost = CancellationTokenSource.CreateLinkedTokenSource(entry.Lease.Lost);
        Lost = _lost.Token;
        _watch = WatchAsync(revision);
    }

    /// <summary>The name of the lock, semaphore or election.</summary>
    public string Name { get; }

    /// <summary>
    /// The key of this holder: the name, a slash, and the lease as a hexadecimal number. It exists while the lock is
    /// held.
    /// </summary>
    public KvBytes Key => _entry.Key;

    /// <summary>
    /// A number that is larger for each later holder: the revision that created <see cref="Key"/>. Send it with every
    /// write to the protected resource. The resource must refuse a number that is smaller than one it has seen. For
    /// keys of this store, add <see cref="StillHeld"/> to the transaction instead.
    /// </summary>
    public long FencingToken => _entry.CreateRevision;

    /// <summary>
    /// Fires when no renewal succeeds, before anybody else can get the lock: see <see cref="KeptLease.Lost"/>. Also
    /// fires when somebody has deleted <see cref="Key"/> or revoked its lease, and when this is disposed. Pass this
    /// token to all work that needs the lock.
    /// </summary>
    public CancellationToken Lost { get; }

    /// <summary>How long the lock is certainly held from now on, if no further renewal succeeds.</summary>
    public TimeSpan Remaining => Lost.IsCancellationRequested ? TimeSpan.Zero : _entry.Lease.Remaining;

    /// <summary>
    /// After missing renewals have fired <see cref="Lost"/>, the lock is still held for at least this time. Use it to
    /// stop the work.
    /// </summary>
    public TimeSpan Margin => LeaseTerm.Margin(_entry.Lease.Ttl);

    /// <summary>Why the lock was lost. Null while it is held, and after it was disposed.</summary>
    public ConcordException? LostReason
    {
        get => _entry.Lease.LostReason ?? field;
        private set;
    }

    /// <summary>
    /// A condition for transactions: they happen only while the lock is held. This is fencing within the store.
    /// </summary>
    public KvCondition StillHeld => KvCondition.CreateRevision(Key, Comparison.Equal, FencingToken);

    internal CoordinationCalls Calls { get; }

    internal long LeaseId => _entry.Lease.Id;

    /// <summary>Fires <see cref="Lost"/>, then gives the lock to the next waiter.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposing, 1) == 0)
        {
            await _watching.CancelAsync().ConfigureAwait(false);
        }

        await _watch.ConfigureAwait(false);
        await _entry.DisposeAsync().ConfigureAwait(false);
        GC.SuppressFinalize(this);
    }

    /// <summary>Notices when somebody deletes the key. Never throws.</summary>
    private async Task WatchAsync(long revision)
    {
        try
        {
            bool isHeld;
            do
            {
                await Calls
                    .UntilChangedAsync(KeyRange.Single(Key), KvChangeKinds.Deletes, revision, _watching.Token)
                    .ConfigureAwait(false);

                // Either the key is deleted, or the history is compacted. A read tells which. The next watch begins at
                // the revision of that read, since the key's own revision may be compacted.
                var answer = await Calls
                    .PatientAsync(
                        () => Calls.RangeAsync(new() { Key = Key.ToByteString() }, _watching.Token),
                        _watching.Token
                    )
                    .ConfigureAwait(false);
                isHeld = answer.Kvs is [var pair] && pair.CreateRevision == FencingToken;
                revision = answer.Header.Revision;
            } while (isHeld);
            LostReason = QueueErrors.Gone(Key);
            await _lost.CancelAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_watching.IsCancellationRequested)
        {
            // The lock was disposed.
        }
        catch (ObjectDisposedException)
        {
            // The client is disposed of. Its leases are revoked, and have fired their tokens.
        }
        catch (AggregateException error)
        {
            ClientLog.GrantHandlerFailed(Calls.Log, error, Name);
        }
        catch (ConcordException error)
        {
            // The user may have no permission to watch the key. The lease still reports most losses.
            ClientLog.GrantNotWatched(Calls.Log, Name, error.Message);
        }
    }
}
