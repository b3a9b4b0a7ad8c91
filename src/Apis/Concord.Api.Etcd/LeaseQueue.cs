using System.Globalization;
using System.Text;
using Concord.Api.Errors;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// The queue for locks and elections. It has the same form as in the clients of etcd, so that both use the same queue.
/// Each waiting caller has the key "prefix + lease in hex". The key with the lowest create revision is at the head.
/// Each caller waits only for the one before it, so the end of one wakes only one other.
/// </summary>
/// <param name="http">The call for which the memory of a wait counts.</param>
internal sealed class LeaseQueue(EtcdStore store, ReadOnlyMemory<byte> name, HttpContext? http = null)
{
    /// <summary>An observer searches a queue of this length without a place.</summary>
    public const int FewObservedKeys = 1_000;

    /// <summary>How often a waiting call has the name in memory: in its key, its ranges and its watches.</summary>
    private const long NameCopies = 8;

    private readonly byte[] _prefix = [.. name.Span, (byte)'/'];

    public KeyRange Range => KeyRange.Prefix(_prefix);

    /// <summary>The queue for a call that may wait for a long time. The copies of the name count for it.</summary>
    /// <exception cref="RpcException">There is no room for them.</exception>
    public static LeaseQueue ForWaiting(EtcdStore store, ReadOnlyMemory<byte> name, ServerCallContext context)
    {
        GrpcCharges.Retain(context.GetHttpContext(), NameCopies * name.Length);
        return new(store, name, context.GetHttpContext());
    }

    public byte[] KeyOf(LeaseId lease) =>
        [.. _prefix, .. Encoding.ASCII.GetBytes(lease.Value.ToString("x", CultureInfo.InvariantCulture))];

    /// <summary>
    /// Refuses a queue that is too long. Each member reads all of it to find its head, and does nothing else meanwhile.
    /// A short name can stand for all keys of the store.
    /// </summary>
    /// <exception cref="RpcException">It is too long, or the caller may not read it.</exception>
    public async ValueTask RequireShortAsync(Caller? caller, CancellationToken cancellation)
    {
        var head = Head(Range) with { CountOnly = true };
        await store.RequireAsync(view => view.CheckAccess(caller, head), cancellation).ConfigureAwait(false);
        TransactionCost.Measure(store.View, new([], [head], []), store.Limits);
    }

    /// <summary>Runs work that searches the queue. It waits for a place if the queue is long.</summary>
    public ValueTask<T> SortAsync<T>(Func<T> work, CancellationToken cancellation) =>
        store.LongReads.RunAsync(LongReads.IsLong(store.View, Head(Range)), http, work, cancellation);

    /// <summary>The same with a lower limit, because one change makes all observers search at once.</summary>
    /// <param name="view">The state whose queue is measured.</param>
    public ValueTask<T> SortForObserverAsync<T>(Func<T> work, KeySpaceView view, CancellationToken cancellation) =>
        store.LongReads.RunAsync(LongReads.IsLong(view, Head(Range), FewObservedKeys), http, work, cancellation);

    /// <summary>Reads the head of the queue.</summary>
    public static RangeOperation Head(KeyRange range) =>
        new(range)
        {
            SortTarget = SortTarget.CreateRevision,
            SortOrder = SortOrder.Ascend,
            Limit = 1,
        };

    /// <summary>
    /// Waits until no key is left that was created before <paramref name="createRevision"/>. Returns the revision at
    /// that time.
    /// </summary>
    /// <param name="own">The key of the waiting caller. If its lease ends, the key is deleted, and the wait ends
    /// too.</param>
    /// <exception cref="RpcException">The caller's own key is gone.</exception>
    public async Task<long> WaitForTurnAsync(
        ReadOnlyMemory<byte> own,
        long createRevision,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var (ahead, _, revision) = await FindAheadAsync(own, createRevision, cancellation).ConfigureAwait(false);
            if (ahead is null)
            {
                return revision;
            }

            if (http is not null)
            {
                GrpcCharges.Retain(http, (NameCopies * name.Length) + ahead.Length);
            }

            await WaitForDeleteAsync([ahead, own], revision + 1, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Finds the key directly before the caller's, with its create revision and the revision of the store. The key is
    /// null if the caller is at the head.
    /// </summary>
    /// <remarks>
    /// A wait must not keep the view, because that has all values that the store drops meanwhile. The key is copied,
    /// because a stored key shares its array with its value.
    /// </remarks>
    /// <exception cref="RpcException">The caller's own key is gone.</exception>
    public async Task<(byte[]? Key, long CreateRevision, long Revision)> FindAheadAsync(
        ReadOnlyMemory<byte> own,
        long createRevision,
        CancellationToken cancellation
    )
    {
        var before = Head(Range) with { SortOrder = SortOrder.Descend, MaxCreateRevision = createRevision - 1 };
        await store.ReadAsync(serializable: false, cancellation).ConfigureAwait(false);
        return await SortAsync(() => Look(store.View), cancellation).ConfigureAwait(false);

        (byte[]?, long, long) Look(KeySpaceView view)
        {
            if (view.Get(own.Span)?.CreateRevision != createRevision)
            {
                throw EtcdErrors.SessionExpired();
            }

            var error = view.Range(before, out var result);
            if (error != StoreError.None)
            {
                throw EtcdErrors.From(error);
            }

            return result!.Items is [var ahead]
                ? (ahead.KeySpan.ToArray(), ahead.CreateRevision, view.Revision)
                : (null, 0, view.Revision);
        }
    }

    /// <summary>Waits until one of the keys is deleted.</summary>
    /// <exception cref="StoreException">The server stops.</exception>
    private async Task WaitForDeleteAsync(
        ReadOnlyMemory<byte>[] keys,
        long fromRevision,
        CancellationToken cancellation
    )
    {
        using var stream = OpenWatch(keys, fromRevision);

        // If a compaction has ended the watch, the caller checks again, as after a deletion.
        WatchNotice notice;
        do
        {
            notice = await stream.ReadAsync(cancellation).ConfigureAwait(false);
        } while (notice is not (WatchNotice.Events or WatchNotice.Canceled));
    }

    private WatchStream OpenWatch(ReadOnlyMemory<byte>[] keys, long fromRevision)
    {
        var stream = store.Raw.Watches.OpenStream();
        foreach (var key in keys)
        {
            stream.Create(new WatchOptions(KeyRange.Single(key), fromRevision, NoPut: true));
        }

        return stream;
    }
}
