using Concord.Api.Errors;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>
/// The Election service of etcd. The fencing token of a leader is the create revision of its key
/// (<see cref="LeaderKey.Rev"/>).
/// </summary>
internal sealed class ElectionService(EtcdStore store, EtcdStreams streams, IHostApplicationLifetime lifetime)
    : Election.ElectionBase
{
    /// <summary>An observer that is behind by more changes of any keys continues with the present state.</summary>
    internal const int ChangesBehindMax = 10_000;

    /// <summary>The time between two checks for a compaction while an observer does not read.</summary>
    private static readonly TimeSpan CompactionCheck = TimeSpan.FromMilliseconds(250);

    public override async Task<CampaignResponse> Campaign(CampaignRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        var cancellation = context.CancellationToken;
        var queue = LeaseQueue.ForWaiting(store, request.Name.Memory, context);
        await store
            .RequireAsync(view => view.CheckAccess(caller, new RangeOperation(queue.Range)), cancellation)
            .ConfigureAwait(false);
        var lease = await CoordinationCall.LeaseAsync(store, caller, request.Lease, cancellation).ConfigureAwait(false);
        var key = queue.KeyOf(lease);
        var candidate = new PutOperation(key, request.Value.Memory) { Lease = lease };
        var enter = new TransactionOperation(
            [CoordinationCall.CreatedAt(key, 0)],
            [candidate],
            [new RangeOperation(KeyRange.Single(key))]
        );
        CoordinationCall.Place? place;
        do
        {
            // A lease that is already a candidate keeps its place and gets the new value.
            var (result, entered) = await CoordinationCall.EnterAsync(store, caller, enter).ConfigureAwait(false);
            place = result.Succeeded
                ? new(key, entered, entered)
                : await CoordinationCall
                    .TakeOverAsync(store, caller, result, candidate, cancellation)
                    .ConfigureAwait(false);
        } while (place is null);

        var (_, mine, revision) = place;
        await CoordinationCall.WaitAsync(store, caller, lifetime, context, queue, place).ConfigureAwait(false);
        return new CampaignResponse
        {
            Header = store.Header(revision),
            Leader = new LeaderKey
            {
                Name = request.Name,
                Key = UnsafeByteOperations.UnsafeWrap(key),
                Rev = mine,
                Lease = lease.Value,
            },
        };
    }

    public override async Task<ProclaimResponse> Proclaim(ProclaimRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        var holder = request.Leader ?? throw EtcdErrors.LeaderFieldMissing();
        var lease = await CoordinationCall
            .LeaseAsync(store, caller, holder.Lease, context.CancellationToken)
            .ConfigureAwait(false);
        var put = new PutOperation(holder.Key.Memory, request.Value.Memory) { Lease = lease };
        var revision = await PutAsLeaderAsync(caller, put, holder.Rev, context).ConfigureAwait(false);
        return new ProclaimResponse { Header = store.Header(revision) };
    }

    /// <summary>If the caller is no longer the leader, there is nothing to do, and that is not an error.</summary>
    public override async Task<ResignResponse> Resign(ResignRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        var holder = request.Leader ?? throw EtcdErrors.LeaderFieldMissing();
        var resign = new TransactionOperation(
            [CoordinationCall.CreatedAt(RequireKey(holder.Key.Memory), holder.Rev)],
            [new DeleteOperation(KeyRange.Single(holder.Key.Memory))],
            []
        );
        var (_, revision) = await store
            .WriteAsync(caller, resign, context.CancellationToken, context.GetHttpContext())
            .ConfigureAwait(false);
        return new ResignResponse { Header = store.Header(revision) };
    }

    public override async Task<LeaderResponse> Leader(LeaderRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        var queue = new LeaseQueue(store, request.Name.Memory, context.GetHttpContext());
        await store.ReadAsync(serializable: false, context.CancellationToken).ConfigureAwait(false);
        return await queue.SortAsync(Find, context.CancellationToken).ConfigureAwait(false)
            ?? throw EtcdErrors.ElectionNoLeader();

        LeaderResponse? Find()
        {
            var view = store.View;
            return Answer(caller, view, Head(caller, view, queue));
        }
    }

    public override async Task Observe(
        LeaderRequest request,
        IServerStreamWriter<LeaderResponse> responseStream,
        ServerCallContext context
    )
    {
        var caller = store.Enter(context);
        var queue = LeaseQueue.ForWaiting(store, request.Name.Memory, context);
        await streams
            .RunAsync(context, ending => ObserveAsync(caller, queue, responseStream, ending.Token))
            .ConfigureAwait(false);
    }

    /// <summary>Waits for a slow client without a state of the store. Then it goes on with the present one.</summary>
    private async Task ObserveAsync(
        Caller? caller,
        LeaseQueue queue,
        IServerStreamWriter<LeaderResponse> output,
        CancellationToken cancellation
    )
    {
        var sent = 0L;
        while (true)
        {
            (var write, sent) = await FollowAsync(caller, queue, sent, output, cancellation).ConfigureAwait(false);
            await write.ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Reads the head of the queue after each change, and sends it if it is a new version. Values between two reads are
    /// left out. Each change that was not sent keeps a state of the store, with its own copy of a part of the tree and
    /// with the values that the store has dropped. So this returns if the observer is far behind, or if a write still
    /// waits after a compaction.
    /// </summary>
    /// <param name="sent">The revision of the version that the client has.</param>
    private async Task<(Task Write, long Sent)> FollowAsync(
        Caller? caller,
        LeaseQueue queue,
        long sent,
        IServerStreamWriter<LeaderResponse> output,
        CancellationToken cancellation
    )
    {
        using var stream = store.Raw.Watches.OpenStream();
        await store.ReadAsync(serializable: false, cancellation).ConfigureAwait(false);
        var reached = 0L;
        KeyVersion? head = null;
        var answer = await queue.SortForObserverAsync(Begin, store.View, cancellation).ConfigureAwait(false);
        while (true)
        {
            if (answer is not null && answer.Kv.ModRevision != sent)
            {
                sent = answer.Kv.ModRevision;
                var compacted = store.View.CompactedRevision;
                var write = output.WriteAsync(answer, cancellation);
                while (!write.IsCompleted)
                {
                    await write
                        .WaitAsync(CompactionCheck, CancellationToken.None)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (!write.IsCompleted && (store.View.CompactedRevision > compacted || IsFarBehind()))
                    {
                        return (write, sent);
                    }
                }

                await write.ConfigureAwait(false);
            }

            if (IsFarBehind())
            {
                return (Task.CompletedTask, sent);
            }

            answer = await NextAsync().ConfigureAwait(false);
        }

        bool IsFarBehind()
        {
            var view = store.View;
            return view.CompactedRevision > reached
                || view.CountChanges(reached + 1, view.Revision + 1) > ChangesBehindMax;
        }

        // An election may have no change for months, so no variable may keep a state during this wait.
        async Task<LeaderResponse?> NextAsync()
        {
            var notice = stream.ReadAsync(cancellation).AsTask();
            if (notice.IsCompleted)
            {
                // Many observers that are behind would keep all threads until each has caught up.
                await Task.Yield();
                cancellation.ThrowIfCancellationRequested();
            }

            while (true)
            {
                var change = store.Raw.AuthChange;
                EtcdStore.Require(store.View.CheckAccess(caller, new RangeOperation(queue.Range)));
                if (await Task.WhenAny(notice, change).ConfigureAwait(false) == notice)
                {
                    break;
                }
            }

            var next = await notice.ConfigureAwait(false);
            reached = next.Revision;
            return next switch
            {
                WatchNotice.Events events => await AnswerAsync(events.View!).ConfigureAwait(false),

                // A compaction has removed history that was not read yet, so this continues with the present state.
                WatchNotice.Canceled => await queue
                    .SortForObserverAsync(Begin, store.View, cancellation)
                    .ConfigureAwait(false),
                _ => null,
            };
        }

        LeaderResponse? Begin()
        {
            var view = store.View;
            reached = view.Revision;
            stream.Create(new WatchOptions(queue.Range, view.Revision + 1) { WithViews = true });
            return Answer(caller, view, head = Head(caller, view, queue));
        }

        // No key can get before the head, so the queue is searched only when the head has left.
        ValueTask<LeaderResponse?> AnswerAsync(KeySpaceView view) =>
            head is not null && view.Get(head.KeySpan) is { } same && same.CreateRevision == head.CreateRevision
                ? new(Answer(caller, view, head = Head(caller, view, queue, same)))
                : queue.SortForObserverAsync(
                    () => Answer(caller, view, head = Head(caller, view, queue)),
                    view,
                    cancellation
                );
    }

    private LeaderResponse? Answer(Caller? caller, KeySpaceView view, KeyVersion? head) =>
        head is null
            ? null
            : new LeaderResponse
            {
                Header = store.Header(view.Revision),
                Kv = EtcdAnswers.ToPair(StoredSecrets.Hide(view, caller, head)),
            };

    /// <param name="known">The version of the head in this state, if no search is necessary.</param>
    private static KeyVersion? Head(Caller? caller, KeySpaceView view, LeaseQueue queue, KeyVersion? known = null)
    {
        EtcdStore.Require(view.CheckAccess(caller, new RangeOperation(queue.Range)));
        if (known is not null)
        {
            return known;
        }

        var error = view.Range(LeaseQueue.Head(queue.Range), out var result);
        return error != StoreError.None ? throw EtcdErrors.From(error)
            : result!.Items.Count > 0 ? result.Items[0]
            : null;
    }

    private async Task<long> PutAsLeaderAsync(
        Caller? caller,
        PutOperation put,
        long createRevision,
        ServerCallContext context
    )
    {
        var write = new TransactionOperation(
            [CoordinationCall.CreatedAt(RequireKey(put.Key), createRevision)],
            [put],
            []
        );
        var (result, revision) = await store
            .WriteAsync(caller, write, context.CancellationToken, context.GetHttpContext())
            .ConfigureAwait(false);
        return result.Succeeded ? revision : throw EtcdErrors.ElectionNotLeader();
    }

    private static ReadOnlyMemory<byte> RequireKey(ReadOnlyMemory<byte> key) =>
        key.IsEmpty ? throw EtcdErrors.EmptyKey() : key;
}
