using System.IO.Pipelines;
using Concord.Api.Errors;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// One watch stream of a client. Reading requests and writing answers are independent. All answers have the order of
/// the <see cref="WatchStream"/>. So no event comes before the "created" of its watch, and no progress notice comes
/// before an earlier event.
/// </summary>
/// <remarks>
/// The client is identified when it creates a watch. Its permissions are checked again after each change, and before an
/// event of a later state is written. A watch that is no longer allowed ends with the refusal as its reason.
/// </remarks>
/// <param name="share">Counts the memory of the watches. Null if calls are not counted.</param>
internal sealed class WatchSession(
    EtcdStore store,
    WatchStream stream,
    WatchBacklogs backlogs,
    PipeWriter body,
    RequestMemory? share,
    Func<ValueTask<(Caller? Caller, AuthRefusal Refusal)>> identify
)
{
    /// <summary>
    /// The maximum number of notices that are taken from the stream at once. With more, other streams would have to
    /// wait.
    /// </summary>
    private const int NoticesMax = 128;

    /// <summary>
    /// The JSON gateway makes about 200 bytes of objects for each pair. This is a third of that, because an announced
    /// answer counts three times.
    /// </summary>
    private const long ParsedPairBytes = 64;

    /// <summary>
    /// A stream takes at most so many changes from the history at once, unless one revision has hundreds. They need no
    /// room, so that all watches of a client can resume together.
    /// </summary>
    private const int UsualHistoryChanges = 2500;

    /// <summary>More new changes take a millisecond or longer, and thousands of streams may get them at once.</summary>
    private const int QuickChanges = 2500;

    private static readonly byte[] FirstKey = [0];

    private readonly WatchGrants _grants = new(stream, share);
    private readonly WatchOutput _output = new(body, share is null ? null : share.TryReserveAnswer);
    private Caller? _caller;

    /// <summary>
    /// The last watches that all got the same bytes. The next event usually has the same list, and reading each of its
    /// grants again would take longer than writing the event.
    /// </summary>
    private (WatchGrant? First, ReadOnlyMemory<WatchTarget> Others, long Changes) _same;

    /// <summary>Runs until the client disconnects or <paramref name="ending"/> is cancelled.</summary>
    public async Task RunAsync(IAsyncStreamReader<WatchRequest> input, CancellationTokenSource ending)
    {
        using var backlog = backlogs.Add(stream, share?.Address ?? "");
        var reading = ReadRequestsAsync(input, ending.Token);
        var writing = WriteAnswersAsync(backlog, ending.Token);
        var checking = CheckAgainAsync(ending.Token);
        try
        {
            var ended = await Task.WhenAny(reading, writing, checking, backlog.TooSlow).ConfigureAwait(false);
            await ended.ConfigureAwait(false);

            // If the client only sends no more requests, its watches continue until it disconnects.
            ended = await Task.WhenAny(writing, checking, backlog.TooSlow).ConfigureAwait(false);
            await ended.ConfigureAwait(false);
            if (ended == backlog.TooSlow)
            {
                throw EtcdErrors.WatchTooSlow();
            }
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
            // The first exception was thrown already. The other tasks end because of the cancellation.
            await Task.WhenAll(reading, writing, checking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadRequestsAsync(IAsyncStreamReader<WatchRequest> input, CancellationToken cancellation)
    {
        while (await input.MoveNext(cancellation).ConfigureAwait(false))
        {
            // Answers to requests are queued even if the client does not read. So a client that only sends requests
            // must wait.
            await stream.WaitForRoomAsync(cancellation).ConfigureAwait(false);
            var request = input.Current;
            switch (request.RequestUnionCase)
            {
                case WatchRequest.RequestUnionOneofCase.CreateRequest:
                    await CreateAsync(request.CreateRequest, cancellation).ConfigureAwait(false);
                    break;
                case WatchRequest.RequestUnionOneofCase.CancelRequest:
                    // As in etcd, a request to cancel an unknown watch is ignored. The message about its end may be on
                    // the way.
                    stream.Cancel(request.CancelRequest.WatchId);
                    break;
                case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                    stream.RequestProgress();
                    break;
                default:
                    // A request of a type that this version does not know has no effect.
                    break;
            }
        }
    }

    private async ValueTask CreateAsync(WatchCreateRequest request, CancellationToken cancellation)
    {
        var start = request.Key.IsEmpty ? FirstKey : request.Key.Memory;
        var range = new KeyRange(start, request.RangeEnd.Memory);
        if (await RefusalAsync(range, cancellation).ConfigureAwait(false) is { } refusal)
        {
            stream.Refuse(EtcdErrors.AsReason(refusal));
            return;
        }

        if (range.IsEmpty)
        {
            stream.Refuse(EtcdErrors.EmptyWatchRangeText);
            return;
        }

        if (request.StartRevision < 0)
        {
            stream.Refuse(EtcdErrors.CompactedText);
            return;
        }

        if (store.Raw.Watches.Count >= store.Limits.WatchesMax)
        {
            stream.Refuse(EtcdErrors.AsReason(EtcdErrors.TooManyRequests()));
            return;
        }

        var grant = new WatchGrant(_caller, range, request.PrevKv, request.Fragment);
        var options = new WatchOptions(
            range,
            request.StartRevision,
            request.ProgressNotify,
            NoPut: request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput),
            NoDelete: request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete)
        );
        if (_grants.Create(options, grant, request.WatchId) is { } watchId)
        {
            // The permissions may have changed before the watch was in the list.
            _grants.IsAllowed(watchId, grant, store.View);
        }
    }

    /// <summary>Why the client may not watch a range, or null.</summary>
    private async ValueTask<RpcException?> RefusalAsync(KeyRange range, CancellationToken cancellation)
    {
        var read = new RangeOperation(range);
        if (store.View.CheckAccess(_caller, read) == StoreError.None)
        {
            return null;
        }

        try
        {
            if (_caller is null)
            {
                (_caller, var refusal) = await identify().ConfigureAwait(false);
                if (_caller is null)
                {
                    return EtcdErrors.From(refusal);
                }
            }

            await store.RequireAsync(view => view.CheckAccess(_caller, read), cancellation).ConfigureAwait(false);
            return null;
        }
        catch (RpcException error)
        {
            return error;
        }
    }

    /// <summary>Ends watches that are no longer allowed, even if nothing changes in their range.</summary>
    private async Task CheckAgainAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var change = store.Raw.AuthChange;
            _grants.CheckAll(store.Raw);
            await change.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task WriteAnswersAsync(WatchBacklog backlog, CancellationToken cancellation)
    {
        var notices = new List<WatchDelivery>();
        try
        {
            while (true)
            {
                await stream.WaitToReadAsync(cancellation).ConfigureAwait(false);
                notices.Add(await stream.ReadSharedAsync(cancellation).ConfigureAwait(false));
                stream.TryReadShared(notices, NoticesMax - 1);
                var (historyBytes, isLong) = Measure(notices);
                if (share?.TryHoldList(historyBytes) == false)
                {
                    throw EtcdErrors.WatchTooSlow();
                }

                for (var next = 0; next < notices.Count; )
                {
                    if (isLong && stream.TakeTurn is { } takeTurn)
                    {
                        // A compaction may drop these changes during the wait.
                        backlog.Keep(notices, notices[next].Notice, default);
                        await takeTurn(cancellation).ConfigureAwait(false);
                    }

                    var present = notices[next].Notice;
                    if (!HasFragments(notices[next]))
                    {
                        next = AddUntilFull(notices, next, out present);
                    }
                    else if (
                        await WriteFragmentsAsync(notices[next], backlog, notices, historyBytes, cancellation)
                            .ConfigureAwait(false)
                    )
                    {
                        next = Advance(notices, next, watches: 1);
                    }
                    else
                    {
                        return;
                    }

                    if (
                        _output.IsFull
                        && !await FlushAsync(backlog, notices, present, historyBytes, cancellation)
                            .ConfigureAwait(false)
                    )
                    {
                        return;
                    }
                }

                Release(notices, backlog);
                share?.TryHoldList(0);
                if (!await _output.FlushAsync(cancellation).ConfigureAwait(false))
                {
                    return;
                }

                share?.TryAnnounceAnswer(0);
            }
        }
        finally
        {
            _output.Release();
        }
    }

    /// <summary>A cancelled watch counts until now, because the notices have kept its keys.</summary>
    private void Release(List<WatchDelivery> notices, WatchBacklog backlog)
    {
        foreach (var delivery in notices)
        {
            if (delivery.Notice is WatchNotice.Canceled canceled)
            {
                _grants.Remove(canceled.WatchId, (WatchGrant)canceled.State!);
                _same = default;
            }
        }

        notices.Clear();
        backlog.Release();
    }

    private static bool HasFragments(WatchDelivery delivery) => delivery.State is WatchGrant { Fragments: true };

    /// <summary>Drops the first watches of a delivery. Returns the index of the delivery with the next one.</summary>
    private static int Advance(List<WatchDelivery> notices, int index, int watches)
    {
        if (watches == notices[index].Count)
        {
            return index + 1;
        }

        notices[index] = notices[index].Skip(watches);
        return index;
    }

    /// <summary>Adds answers until the next one may have to wait for the client. Returns its index.</summary>
    /// <param name="last">The notice of the last answer.</param>
    private int AddUntilFull(List<WatchDelivery> notices, int next, out WatchNotice last)
    {
        // This state is at least as new as all taken notices, so it has the permissions that they must pass.
        var view = store.View;
        ResponseHeader? header = null;
        do
        {
            var delivery = notices[next];
            var watches = 1;
            last = delivery.Notice;
            if (header?.Revision != delivery.Notice.Revision)
            {
                header = store.SharedHeader(delivery.Notice.Revision);
            }

            if (delivery.Notice is WatchNotice.Events events)
            {
                watches = AddEvents(events, delivery, header, view);
            }
            else
            {
                Add(delivery.Notice, header);
            }

            next = Advance(notices, next, watches);
        } while (next < notices.Count && !_output.IsFull && !HasFragments(notices[next]));

        return next;
    }

    private void Add(WatchNotice notice, ResponseHeader header)
    {
        switch (notice)
        {
            case WatchNotice.Created:
                _output.Add(
                    new WatchResponse
                    {
                        Header = header,
                        WatchId = notice.WatchId,
                        Created = true,
                    }
                );
                break;
            case WatchNotice.Refused refused:
                _output.Add(
                    new WatchResponse
                    {
                        Header = header,
                        WatchId = notice.WatchId,
                        Created = true,
                        Canceled = true,
                        CancelReason = refused.Reason,
                    }
                );
                break;
            case WatchNotice.Progress:
                _output.Add(new WatchResponse { Header = header, WatchId = notice.WatchId });
                break;
            case WatchNotice.Canceled canceled:
                _output.Add(Cancellation(canceled));
                break;
            default:
                throw new ArgumentOutOfRangeException(
                    nameof(notice),
                    notice,
                    "A notice has no answer in the etcd API."
                );
        }
    }

    /// <returns>How many watches of the delivery are done. It is at least the first one.</returns>
    private int AddEvents(WatchNotice.Events events, WatchDelivery delivery, ResponseHeader header, KeySpaceView view)
    {
        var grant = (WatchGrant)delivery.State!;
        if (!_grants.IsAllowed(delivery.WatchId, grant, view))
        {
            return 1;
        }

        var visible = StoredSecrets.Hide(view, grant.Caller, events);
        _output.Add(header, visible, grant.PreviousPairs, watchId: delivery.WatchId);
        return 1 + _output.Repeat(delivery.Others.Span[..CountSame(grant, delivery.Others, view.Auth)]);
    }

    /// <summary>How many watches at the start of a list are allowed, and get the same bytes as the first one.</summary>
    private int CountSame(WatchGrant first, ReadOnlyMemory<WatchTarget> others, AuthState auth)
    {
        if (others.IsEmpty || (_same.First == first && _same.Others.Equals(others) && _same.Changes == auth.Changes))
        {
            return others.Length;
        }

        var count = 0;
        while (count < others.Length && ((WatchGrant)others.Span[count].State!).GetsSameAs(first, auth))
        {
            count++;
        }

        _same = count == others.Length ? (first, others, auth.Changes) : default;
        return count;
    }

    /// <returns>False if the client has disconnected.</returns>
    private async ValueTask<bool> WriteFragmentsAsync(
        WatchDelivery delivery,
        WatchBacklog backlog,
        List<WatchDelivery> taken,
        long historyBytes,
        CancellationToken cancellation
    )
    {
        var events = (WatchNotice.Events)delivery.ToNotice();
        var header = store.Header(events.Revision);
        var grant = (WatchGrant)events.State!;
        var view = store.View;
        if (!_grants.IsAllowed(events.WatchId, grant, view))
        {
            return true;
        }

        var visible = StoredSecrets.Hide(view, grant.Caller, events);
        foreach (
            var (part, hasMore) in WatchOutput.Split(
                header,
                visible,
                grant.PreviousPairs,
                store.Limits.FragmentBytesMax
            )
        )
        {
            _output.Add(header, part, grant.PreviousPairs, hasMore);
            if (
                _output.IsFull
                && !await FlushAsync(backlog, taken, part, historyBytes, cancellation).ConfigureAwait(false)
            )
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Flushes a full output. The notices count in the backlog while the client does not read.</summary>
    /// <returns>False if the client has disconnected.</returns>
    private ValueTask<bool> FlushAsync(
        WatchBacklog backlog,
        List<WatchDelivery> taken,
        WatchNotice present,
        long historyBytes,
        CancellationToken cancellation
    )
    {
        var previous = _output.LongPrevious;
        var flush = FlushFullAsync(historyBytes, cancellation);
        if (!flush.IsCompleted)
        {
            backlog.Keep(taken, present, previous);
        }

        return flush;
    }

    /// <summary>
    /// The size of the long lists that only this stream has. They count at once, because many streams can make them
    /// between two checks of <see cref="WatchBacklogs"/>. It also tells whether the new changes need turns.
    /// </summary>
    private static (long HistoryBytes, bool IsLong) Measure(List<WatchDelivery> notices)
    {
        var (bytes, changes, newChanges) = (0L, 0L, 0L);
        foreach (var delivery in notices)
        {
            if (delivery.Notice is WatchNotice.Events { IsFromHistory: true } events)
            {
                (bytes, changes) = (bytes + WatchBacklog.ListBytes(events), changes + events.Changes.Count);
            }
            else if (delivery.Notice is WatchNotice.Events live)
            {
                newChanges += (long)live.Changes.Count * delivery.Count;
            }
        }

        return (changes > UsualHistoryChanges ? bytes : 0, newChanges > QuickChanges);
    }

    /// <returns>False if the client has disconnected.</returns>
    private async ValueTask<bool> FlushFullAsync(long historyBytes, CancellationToken cancellation)
    {
        if (
            _output.LongBytes > 0
            && share?.TryAnnounceAnswer(_output.LongBytes + (ParsedPairBytes * _output.LongPairs)) == false
        )
        {
            throw EtcdErrors.TooManyRequests();
        }

        if (share?.TryHoldList(historyBytes + _output.ListBytes) == false)
        {
            throw EtcdErrors.WatchTooSlow();
        }

        var isConnected = await _output.FlushAsync(cancellation).ConfigureAwait(false);
        share?.TryAnnounceAnswer(0);
        share?.TryHoldList(historyBytes);
        return isConnected;
    }

    /// <summary>
    /// If a compaction has ended a watch, the answer has the revision from which the client can continue, and no
    /// revision of its own.
    /// </summary>
    private WatchResponse Cancellation(WatchNotice.Canceled canceled)
    {
        var grant = (WatchGrant)canceled.State!;
        return new()
        {
            Header = store.Header(canceled.CompactedRevision == 0 ? canceled.Revision : 0),
            WatchId = canceled.WatchId,
            Canceled = true,
            CompactRevision = canceled.CompactedRevision,
            CancelReason = grant.Refusal ?? "",
        };
    }
}
