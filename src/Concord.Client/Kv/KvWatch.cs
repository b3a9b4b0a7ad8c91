using Concord.Client.Connection;
using Grpc.Core;
using Etcd = Concord.Protocol.Etcd;

namespace Concord.Client.Kv;

/// <summary>
/// One watch over any number of streams. It knows the revision that it has reached, and keeps the events that its
/// consumer has not read yet. Only one consumer may read it.
/// </summary>
internal sealed class KvWatch(
    WatchStream stream,
    Lock gate,
    KvClient kv,
    KeyRange range,
    WatchOptions options,
    ConcordClientOptions clientOptions
) : IDisposable
{
    /// <summary>
    /// Limits the events that wait for a slow consumer: the number of revisions, and the bytes of keys and values. If
    /// the buffer is below the limit, the next answer is taken as a whole.
    /// </summary>
    private const int BufferedRevisionsMax = 1024;
    private const long BufferedBytesMax = 4 << 20;

    private readonly Queue<(KvWatchEvent Event, long Bytes)> _buffer = [];

    /// <summary>Changes of a revision that has not arrived completely yet. A revision is reported as a whole.</summary>
    private readonly List<Etcd.Event> _parts = [];

    private long _bufferedBytes;
    private long _nextRevision = options.StartRevision;
    private long _compactRevision;

    /// <summary>
    /// The newest revision that a server has reported, and its cluster. A server with a smaller revision has another
    /// store, or is behind.
    /// </summary>
    private long _newest;
    private ulong _cluster;
    private bool _isInDoubt;

    /// <summary>
    /// While it is unclear whether the server has another store: how many events of the buffer are certain. The later
    /// ones may belong to that other store.
    /// </summary>
    private int _certain;
    private Exception? _refusal;
    private KvWatchEvent.Interrupted? _interruption;
    private int _listFailures;
    private TimeSpan _delay;
    private TaskCompletionSource? _news;

    /// <summary>Guarded by the gate, like all members with "NeedsGate" in their names.</summary>
    public KvWatchState State { get; set; }

    /// <summary>The number of requests to create the watch. Only the answer to the newest request counts.</summary>
    public int Questions { get; private set; }

    /// <summary>The server's number for it on the present stream, while it is open.</summary>
    public long Id { get; private set; }

    public bool IsFull_NeedsGate => _buffer.Count >= BufferedRevisionsMax || _bufferedBytes >= BufferedBytesMax;

    public void Dispose() => stream.Remove(this);

    /// <summary>Waits for the next event. Throws when cancelled or when the server refuses the watch.</summary>
    public async Task<KvWatchEvent> NextAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task? news = null;
            lock (gate)
            {
                if (Take_NeedsGate() is { } next)
                {
                    return next;
                }

                if (_refusal is not null)
                {
                    throw _refusal;
                }

                if (State != KvWatchState.Compacted && !_isInDoubt)
                {
                    news = (_news ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                }
            }

            if (news is not null)
            {
                await news.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            else if (await RelistAsync(cancellationToken).ConfigureAwait(false) is { } list)
            {
                return list;
            }
        }
    }

    /// <summary>The request that continues after the last revision that was reported.</summary>
    public Etcd.WatchCreateRequest Ask_NeedsGate()
    {
        State = KvWatchState.Opening;
        Questions++;

        // A revision that had arrived in part is sent again as a whole.
        _parts.Clear();
        var request = new Etcd.WatchCreateRequest
        {
            Key = range.Start.ToByteString(),
            RangeEnd = range.End.ToByteString(),
            StartRevision = _nextRevision,
            PrevKv = options.WithPrevious,
            ProgressNotify = true,
            Fragment = true,
        };
        if (options.Changes == KvChangeKinds.Puts)
        {
            request.Filters.Add(Etcd.WatchCreateRequest.Types.FilterType.Nodelete);
        }
        else if (options.Changes == KvChangeKinds.Deletes)
        {
            request.Filters.Add(Etcd.WatchCreateRequest.Types.FilterType.Noput);
        }

        return request;
    }

    public void Begin_NeedsGate()
    {
        if (State is KvWatchState.Opening or KvWatchState.Open)
        {
            State = KvWatchState.Due;
        }
    }

    public void Opened_NeedsGate(long id, Etcd.ResponseHeader header)
    {
        (State, Id) = (KvWatchState.Open, id);

        // If another store has replaced the first one, the watch would otherwise wait until that store reaches the old
        // revision.
        if (header.Revision < _newest || (_cluster != 0 && header.ClusterId != _cluster))
        {
            if (!_isInDoubt)
            {
                KeepInterruption_NeedsGate();
                (_isInDoubt, _certain) = (true, _buffer.Count);
            }

            Signal_NeedsGate();
        }
        else
        {
            (_newest, _cluster) = (header.Revision, header.ClusterId);
        }

        // A watch without a start revision learns the present one from "created". When history is to follow, "created"
        // must not count as progress.
        if (_nextRevision == 0)
        {
            _nextRevision = header.Revision + 1;
        }
    }

    public void Receive_NeedsGate(Etcd.WatchResponse answer)
    {
        _parts.AddRange(answer.Events);
        if (_parts.Count == 0)
        {
            // Progress: everything up to this revision has been sent.
            if (!answer.Fragment)
            {
                _nextRevision = Math.Max(_nextRevision, answer.Header.Revision + 1);
                _newest = Math.Max(_newest, answer.Header.Revision);
            }

            return;
        }

        // In a fragmented answer, only the last revision can continue in the next fragment.
        var whole = answer.Fragment
            ? _parts.FindIndex(part => part.Kv.ModRevision == _parts[^1].Kv.ModRevision)
            : _parts.Count;
        foreach (var revision in _parts.Take(whole).GroupBy(part => part.Kv.ModRevision))
        {
            Put_NeedsGate(ToEvent(revision), revision.Sum(part => (long)part.CalculateSize()));
            _nextRevision = revision.Key + 1;
            _newest = Math.Max(_newest, revision.Key);
        }

        _parts.RemoveRange(0, whole);
    }

    public void Compacted_NeedsGate(long revision)
    {
        (State, _compactRevision) = (KvWatchState.Compacted, revision);
        Signal_NeedsGate();
    }

    public void Refuse_NeedsGate(Exception reason)
    {
        (State, _refusal) = (KvWatchState.Refused, reason);
        Signal_NeedsGate();
    }

    public void Interrupt_NeedsGate(ConcordException reason, TimeSpan wait)
    {
        Begin_NeedsGate();
        if (State != KvWatchState.Due)
        {
            return;
        }

        // The newest interruption replaces an unread one, so a long outage does not fill the buffer.
        _interruption = new(reason, wait);
        Signal_NeedsGate();
    }

    private KvWatchEvent? Take_NeedsGate()
    {
        if ((_isInDoubt && _certain == 0) || !_buffer.TryDequeue(out var next))
        {
            var interruption = _interruption;
            _interruption = null;
            return interruption;
        }

        _certain--;
        _bufferedBytes -= next.Bytes;
        if (
            State == KvWatchState.Full
            && _buffer.Count <= BufferedRevisionsMax / 2
            && _bufferedBytes <= BufferedBytesMax / 2
        )
        {
            State = KvWatchState.Due;
            stream.Wake();
        }

        return next.Event;
    }

    private void Put_NeedsGate(KvWatchEvent news, long bytes)
    {
        KeepInterruption_NeedsGate();
        _buffer.Enqueue((news, bytes));
        _bufferedBytes += bytes;
        Signal_NeedsGate();
    }

    private void KeepInterruption_NeedsGate()
    {
        if (_interruption is not null)
        {
            _buffer.Enqueue((_interruption, 0));
            _interruption = null;
        }
    }

    private void Signal_NeedsGate()
    {
        _news?.TrySetResult();
        _news = null;
    }

    /// <returns>Null: no list is needed, since the server was only behind.</returns>
    private async Task<KvWatchEvent?> RelistAsync(CancellationToken cancellationToken)
    {
        if (_delay > TimeSpan.Zero)
        {
            await Task.Delay(_delay, clientOptions.TimeProvider, cancellationToken).ConfigureAwait(false);
        }

        try
        {
            if (State != KvWatchState.Compacted && await IsSameStoreAsync(cancellationToken).ConfigureAwait(false))
            {
                return null;
            }

            var (revision, pairs) = await ListAsync(cancellationToken).ConfigureAwait(false);
            (_listFailures, _delay) = (0, TimeSpan.Zero);
            lock (gate)
            {
                (_nextRevision, _newest, _cluster, _isInDoubt) = (revision + 1, revision, 0, false);

                // Events that came from the other store meanwhile are older than the list.
                _buffer.Clear();
                _bufferedBytes = 0;
                if (State == KvWatchState.Compacted)
                {
                    State = KvWatchState.Due;
                }
            }

            stream.Wake();
            return new KvWatchEvent.Relisted(_compactRevision, revision, pairs);
        }
        catch (ConcordException error) when (error.IsTransient)
        {
            _delay = Backoff.Wait(
                ++_listFailures,
                clientOptions.Endpoints.Count,
                clientOptions.BackoffMin,
                clientOptions.BackoffMax
            );
            return new KvWatchEvent.Interrupted(error, _delay);
        }
    }

    /// <summary>This is a linearizable read, because a single member may be behind the others.</summary>
    private async Task<bool> IsSameStoreAsync(CancellationToken cancellationToken)
    {
        long seen;
        lock (gate)
        {
            // The watch continues during the read, and may receive changes that are newer than its answer.
            seen = _newest;
        }

        var header = await kv.HeaderAsync(range, cancellationToken).ConfigureAwait(false);
        lock (gate)
        {
            if (State == KvWatchState.Compacted)
            {
                return false;
            }

            var isSame = header.Revision >= seen && (_cluster == 0 || header.ClusterId == _cluster);
            if (!isSame)
            {
                stream.Outdated_NeedsGate(this, header.Revision);
            }

            // The changes of another store are not delivered until its list replaces them. This also applies if the
            // first attempt to read the list fails.
            _isInDoubt = !isSame;
            return isSame;
        }
    }

    /// <summary>
    /// The pages of a list are read at one revision, which may be compacted before the last page. A single answer
    /// avoids that, but may be too large. So both ways are tried in turn.
    /// </summary>
    private async Task<(long Revision, IReadOnlyList<KeyValue> Pairs)> ListAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await kv.ListAsync(range, inOnePiece: false, cancellationToken).ConfigureAwait(false);
            }
            catch (ConcordServerException overtaken) when (overtaken.Status == StatusCode.OutOfRange)
            {
                try
                {
                    return await kv.ListAsync(range, inOnePiece: true, cancellationToken).ConfigureAwait(false);
                }
                catch (ConcordServerException tooLarge)
                    when (tooLarge is { Status: StatusCode.ResourceExhausted, IsTransient: false })
                {
                    await Task.Delay(clientOptions.BackoffMin, clientOptions.TimeProvider, cancellationToken)
                        .ConfigureAwait(false);
                }
            }
        }
    }

    private static KvWatchEvent.Changed ToEvent(IGrouping<long, Etcd.Event> revision) =>
        new(
            revision.Key,
            [
                .. revision.Select(change => new KvChange
                {
                    Deleted = change.Type == Etcd.Event.Types.EventType.Delete,
                    Key = KvBytes.From(change.Kv.Key),
                    Current = change.Type == Etcd.Event.Types.EventType.Delete ? null : KeyValue.From(change.Kv),
                    Previous = change.PrevKv is { } previous ? KeyValue.From(previous) : null,
                }),
            ]
        );
}
