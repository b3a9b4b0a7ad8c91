using System.Security.Cryptography;
using System.Threading.Channels;
using Concord.Agent.Cache;
using Concord.Client;
using Concord.Client.Registry;
using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;
using InstanceFilter = Concord.Protocol.V1.InstanceFilter;

namespace Concord.Agent.Forwarding;

/// <summary>
/// One watch at the servers for each filter, shared by all processes of this host. Its messages go to all of them, and
/// the resulting view is kept on disk. While the servers are unreachable, new followers get the last known view.
/// </summary>
internal sealed class SharedWatches(Upstream upstream, AnswerStore store, TimeProvider time) : IDisposable
{
    /// <summary>
    /// The most watches that stay open without followers. The servers count them for this host, so a process that keeps
    /// using new filters would take the room of all other processes.
    /// </summary>
    internal const int IdleMax = 64;

    /// <summary>The most instances in the views of these watches. The last watch is limited only in bytes.</summary>
    private const int IdleInstancesMax = 10_000;

    /// <summary>The same for their memory, because instances and filters can be large.</summary>
    private const int IdleBytesMax = 16 << 20;

    private const string Kind = "Watch";

    /// <summary>
    /// How many messages may wait for a process. One that is further behind gets the whole view instead.
    /// </summary>
    private const int QueueMax = 256;

    /// <summary>
    /// The waiting messages may have so many instances, or as many as the view. Each message can have the whole view.
    /// </summary>
    private const int FewWaitingInstances = 1_000;

    /// <summary>The same for their memory, so that a slow watch leaves room for other calls.</summary>
    private const int FewWaitingBytes = 256 << 10;

    /// <summary>A message with less memory is encoded within a fraction of a millisecond.</summary>
    private const int QuickBytes = 64 << 10;

    /// <summary>How long to wait for a view from the servers before the one on disk is used.</summary>
    private static readonly TimeSpan FreshWithin = TimeSpan.FromSeconds(2);

    /// <summary>
    /// A watch stays open for this time without followers, so that a restarted process finds it still open.
    /// </summary>
    private static readonly TimeSpan Linger = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The same interval as the servers', so that processes do not treat the agent as dead while the servers are
    /// unreachable.
    /// </summary>
    private static readonly TimeSpan SignOfLife = TimeSpan.FromSeconds(15);

    /// <summary>
    /// A change is written at once, and the next one after this time at the earliest. So a service that changes a
    /// hundred times a second is not written as often.
    /// </summary>
    private static readonly TimeSpan KeepInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Shared> _open = [];

    /// <summary>The open watches without followers, the oldest first.</summary>
    private readonly List<Shared> _idle = [];
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>A single watch without followers may be larger, because a large view takes long to get again.</summary>
    public long LastIdleBytesMax { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    /// <summary>Watches at the servers.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _open.Count;
            }
        }
    }

    /// <param name="knownRevision">The revision of the view that the process has; 0: none.</param>
    /// <param name="knownView">The fingerprint of that view.</param>
    /// <param name="tryHold">Counts the view for the call. If there is no room, it must end the call.</param>
    /// <param name="tryHoldWaiting">Counts the changes that wait for the process.</param>
    /// <param name="move">Counts the view for the call without a check, when it moves between followers.</param>
    public Reader Open(
        InstanceFilter filter,
        long knownRevision = 0,
        ulong knownView = 0,
        Func<long, bool>? tryHold = null,
        Func<long, bool>? tryHoldWaiting = null,
        Action<long>? move = null
    )
    {
        var key = KeyOf(filter);
        lock (_lock)
        {
            if (!_open.TryGetValue(key, out var shared))
            {
                _open.Add(key, shared = new(filter) { Key = key });
                var connection = CallBudget.Current?.Connection;

                // The watch outlives the call of its first follower, so it must not keep or use that call.
                using (ExecutionContext.SuppressFlow())
                {
                    shared.Running = Task.Run(() => FollowAsync(shared, connection));
                }
            }

            var reader = new Reader(this, shared, knownRevision, knownView)
            {
                TryHold = tryHold,
                TryHoldWaiting = tryHoldWaiting,
                Move = move,
            };
            shared.Readers.Add(reader);
            shared.CountView();
            EndIdle(shared);
            if (shared.HasView)
            {
                reader.Whole = true;
                reader.Wake();
            }

            return reader;
        }
    }

    public void Dispose()
    {
        _stopping.Cancel();
        lock (_lock)
        {
            foreach (var (_, shared) in _open)
            {
                shared.Idle?.Dispose();
                Keep(shared);
            }
        }

        _stopping.Dispose();
    }

    /// <summary>A filter's own hash combines its fields with XOR, so a process could make thousands collide.</summary>
    private static string KeyOf(InstanceFilter filter) => Convert.ToHexString(SHA256.HashData(filter.ToByteArray()));

    private void Close(Reader reader)
    {
        lock (_lock)
        {
            var shared = reader.Shared;
            shared.Remove(reader);
            if (
                shared is not { Readers.Count: 0, Idle: null, Stop.IsCancellationRequested: false }
                || _stopping.IsCancellationRequested
            )
            {
                return;
            }

            shared.Idle = time.CreateTimer(_ => Forget(shared), null, Linger, Timeout.InfiniteTimeSpan);
            _idle.Add(shared);
            LimitIdle();
        }
    }

    /// <summary>No call counts a view without followers, and it can still grow. Requires the lock.</summary>
    private void LimitIdle()
    {
        while (
            _idle.Count > IdleMax
            || (_idle.Count > 1 && _idle.Sum(static one => one.Table.Count) > IdleInstancesMax)
            || _idle.Sum(static one => one.FilterBytes + one.Table.Bytes)
                > (_idle.Count > 1 ? IdleBytesMax : LastIdleBytesMax)
        )
        {
            Forget(_idle[0]);
        }
    }

    private void Forget(Shared shared)
    {
        lock (_lock)
        {
            if (shared.Idle is not null)
            {
                EndIdle(shared);
                _open.Remove(shared.Key);

                // The last change may not be on disk yet.
                Keep(shared);
                shared.Stop.Cancel();
            }
        }
    }

    private void EndIdle(Shared shared)
    {
        shared.Idle?.Dispose();
        shared.Idle = null;
        _idle.Remove(shared);
    }

    private async Task FollowAsync(Shared shared, string? connection)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(shared.Stop.Token, _stopping.Token);
        await using var follower = new InstancesFollower(upstream.Servers, shared.Filter, upstream.Headers);

        LongAnswers.CountUnreadWith(connection, bytes =>
        {
            lock (_lock)
            {
                shared.UnreadBytes = bytes;
                shared.CountView();
            }
        });
        try
        {
            await ContinueAsync(shared, follower, stop.Token);
            _ = OfferKnownAsync(shared, stop.Token);
            _ = SendHeartbeatsAsync(shared, stop.Token);
            _ = KeepAsync(shared, stop.Token);
            while (true)
            {
                var (message, interrupted) = await follower.NextAsync(stop.Token);
                if (message is not null)
                {
                    upstream.Back();
                    Take(shared, message);
                }
                else if (interrupted is { Reason: var reason } && Upstream.IsAway(reason))
                {
                    upstream.Away(reason.Message);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // No process needs it any more.
        }
        catch (ConcordException error)
        {
            // The filter is wrong or a permission is missing, which concerns all followers.
            Refuse(shared, LongAnswers.IsTooLong(error) ? CallBudget.NoRoom() : Upstream.Translate(error));
            upstream.Refused(Kind, shared.Filter, error);
        }
        catch (OutOfMemoryException)
        {
            // Otherwise the followers would keep a view that gets no more changes.
            Refuse(shared, CallBudget.NoRoom());
        }
    }

    /// <summary>A member without a leader refuses a follower that has a newer view, if the follower names it.</summary>
    private async Task ContinueAsync(Shared shared, InstancesFollower follower, CancellationToken stop)
    {
        var known = await store.RecallSoonAsync(Kind, shared.Filter, ListServiceInstancesResponse.Parser, stop);
        if (known is { View: not 0 })
        {
            follower.ContinueFrom(known);
            lock (_lock)
            {
                shared.Table.Set(known);
                shared.CountView();
                LimitIdle();
            }
        }
    }

    /// <summary>Sends the view of an earlier run if the servers do not answer soon.</summary>
    private async Task OfferKnownAsync(Shared shared, CancellationToken stop)
    {
        try
        {
            await Task.Delay(FreshWithin, time, stop);
            if (
                !shared.HasView
                && await store.RecallAsync(Kind, shared.Filter, ListServiceInstancesResponse.Parser, stop) is { } known
            )
            {
                lock (_lock)
                {
                    if (!shared.HasView)
                    {
                        // The servers may still send a difference to the view that the watch continues from.
                        if (shared.Table.View == 0)
                        {
                            shared.Table.Set(known);
                            shared.CountView();
                        }

                        (shared.HasView, shared.IsFromDisk) = (true, true);
                        LimitIdle();
                        shared.Readers.ForEach(static reader => reader.SendWhole());
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // No process needs it any more.
        }
    }

    private async Task SendHeartbeatsAsync(Shared shared, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await Task.Delay(SignOfLife, time, stop);
                lock (_lock)
                {
                    if (shared.HasView)
                    {
                        var sign = new WatchServicesResponse { Heartbeat = new() { Revision = shared.Table.Revision } };
                        shared.Readers.ForEach(reader => reader.Send(sign));
                    }
                }
            }
        }
        catch (OperationCanceledException)
        {
            // No process needs it any more.
        }
    }

    private async Task KeepAsync(Shared shared, CancellationToken stop)
    {
        try
        {
            while (await shared.News.Reader.ReadAsync(stop))
            {
                Keep(shared);
                await Task.Delay(KeepInterval, time, stop);
            }
        }
        catch (OperationCanceledException)
        {
            // No process needs it any more.
        }
    }

    private void Keep(Shared shared)
    {
        var era = store.Era;
        if (TakeNews(shared, era) is { } view)
        {
            store.Remember(Kind, shared.Filter, view, era, mayWait: !_lock.IsHeldByCurrentThread);
        }
    }

    private void Take(Shared shared, WatchServicesResponse message)
    {
        lock (_lock)
        {
            switch (message.EventCase)
            {
                case WatchServicesResponse.EventOneofCase.Full:
                    shared.Table.Set(message.Full);
                    shared.CountView();
                    shared.Note();
                    shared.Readers.ForEach(static reader => reader.SendWhole());
                    break;
                case WatchServicesResponse.EventOneofCase.Delta:
                    shared.Table.Apply(message.Delta);
                    shared.CountView();
                    shared.Note();
                    var bytes = InstanceTable.BytesOf(message.Delta);
                    shared.Readers.ForEach(reader => reader.Send(message, bytes));
                    break;
                default:
                    if (shared.Era != store.Era)
                    {
                        // The stored view was deleted meanwhile, and the servers still confirm it.
                        shared.Note();
                    }

                    shared.Readers.ForEach(reader => reader.Send(message));
                    break;
            }

            // The first message may be a difference to the view on disk, or a heartbeat that confirms it.
            if (!shared.HasView)
            {
                shared.Readers.ForEach(static reader => reader.SendWhole());
            }

            (shared.HasView, shared.IsFromDisk) = (true, false);
            LimitIdle();
        }
    }

    /// <summary>The view, if it has changed since the last time.</summary>
    private ListServiceInstancesResponse? TakeNews(Shared shared, int era)
    {
        lock (_lock)
        {
            if (!shared.IsNews)
            {
                return null;
            }

            (shared.IsNews, shared.Era) = (false, era);
            return shared.Table.Full();
        }
    }

    private void Refuse(Shared shared, RpcException refusal)
    {
        lock (_lock)
        {
            // It may have been dropped for lack of followers, and been opened again since.
            if (_open.GetValueOrDefault(shared.Key) == shared)
            {
                _open.Remove(shared.Key);
            }

            EndIdle(shared);
            shared.IsNews = false;
            shared.Stop.Cancel();
            shared.Readers.ForEach(reader => reader.Refuse(refusal));
        }
    }

    /// <summary>One watch at the servers. Its fields are guarded by the shared lock.</summary>
    public sealed class Shared(InstanceFilter filter)
    {
        /// <summary>The follower for which the view counts. Older ones had no room, and are ending.</summary>
        private Reader? _holder;

        public InstanceFilter Filter { get; } = filter;

        public string Key { get; init; } = "";

        public long FilterBytes { get; } = ParsedSize.OfRequest(filter);

        public InstanceTable Table { get; } = new();

        /// <summary>What the servers can send while a long message waits for its permit.</summary>
        public long UnreadBytes { get; set; }

        public List<Reader> Readers { get; } = [];

        public CancellationTokenSource Stop { get; } = new();

        public Task Running { get; set; } = Task.CompletedTask;

        public ITimer? Idle { get; set; }

        /// <summary>There is a view, from disk or from the servers.</summary>
        public bool HasView { get; set; }

        /// <summary>No server has sent the view yet, so it may be old.</summary>
        public bool IsFromDisk { get; set; }

        /// <summary>The view is not on disk yet.</summary>
        public bool IsNews { get; set; }

        /// <summary>The era of the answer store in which the view was written last.</summary>
        public int Era { get; set; }

        /// <summary>Signals that the view is not on disk yet.</summary>
        public Channel<bool> News { get; } =
            Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

        /// <summary>
        /// The view, and the window, because the servers may fill it at any time. The window uses up what a call
        /// includes for a small view. Without the minimum, a full room would end all followers at each new instance.
        /// </summary>
        private long Bytes =>
            LongAnswers.ShortBytes
            + Math.Max(CallBudget.IncludedBytes, Table.Bytes + Math.Max(0, UnreadBytes - LongAnswers.ShortBytes));

        /// <summary>The view counts once, for the oldest follower that has room for it.</summary>
        public void CountView() => _holder = Readers.Find(reader => reader.TryHold?.Invoke(Bytes) ?? true);

        /// <summary>The view moves to the next follower. With a check, a full room would end them all.</summary>
        public void Remove(Reader reader)
        {
            if (reader == _holder)
            {
                _holder = Readers.ElementAtOrDefault(Readers.IndexOf(reader) + 1);
                reader.Move?.Invoke(0);
                _holder?.Move?.Invoke(Bytes);
            }

            Readers.Remove(reader);
        }

        public void Note()
        {
            IsNews = true;
            News.Writer.TryWrite(true);
        }
    }

    /// <summary>One process that follows.</summary>
    public sealed class Reader(SharedWatches all, Shared shared, long knownRevision, ulong knownView) : IDisposable
    {
        private readonly Channel<bool> _wish = Channel.CreateBounded<bool>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
        );
        private readonly Queue<(WatchServicesResponse Message, long Bytes)> _waiting = new();
        private int _waitingInstances;
        private long _waitingBytes;

        /// <summary>The call is writing a message. Otherwise it takes the next one at once.</summary>
        private bool _isBusy;
        private bool _hasSentView;
        private RpcException? _refusal;

        public Shared Shared => shared;

        public Func<long, bool>? TryHold { get; init; }

        public Func<long, bool>? TryHoldWaiting { get; init; }

        public Action<long>? Move { get; init; }

        /// <summary>The next message is the whole view, which includes the waiting changes.</summary>
        public bool Whole { get; set; }

        public void Wake() => _wish.Writer.TryWrite(true);

        public void SendWhole()
        {
            _waiting.Clear();
            (_waitingInstances, _waitingBytes) = (0, 0);
            TryHoldWaiting?.Invoke(0);
            Whole = true;
            Wake();
        }

        public void Send(WatchServicesResponse message, long bytes = 0)
        {
            if (Whole)
            {
                // The whole view, which is read later, includes this change.
                return;
            }

            if (_waiting.Count == QueueMax || _waitingInstances > Math.Max(FewWaitingInstances, shared.Table.Count))
            {
                SendWhole();
                return;
            }

            _waiting.Enqueue((message, bytes));
            _waitingInstances += InstancesOf(message);
            _waitingBytes += bytes;
            CountWaiting();
            Wake();
        }

        public void Refuse(RpcException refusal)
        {
            _refusal = refusal;
            Wake();
        }

        /// <exception cref="RpcException">The servers refuse it.</exception>
        public async Task<WatchServicesResponse> NextAsync(CancellationToken cancellation)
        {
            while (true)
            {
                if (CallBudget.Current is { } call && BeginLongMessage(out var isUrgent))
                {
                    await call.BeginStepAsync(isUrgent, cancellation);
                }

                lock (all._lock)
                {
                    cancellation.ThrowIfCancellationRequested();
                    _isBusy = true;
                    if (_refusal is not null)
                    {
                        throw _refusal;
                    }

                    if (shared.IsFromDisk && shared.Table.Revision < knownRevision && shared.Table.View != knownView)
                    {
                        // The agent's disk was full, or the process got its view elsewhere. It keeps that view, so that
                        // it does not call instances that are gone.
                        throw new RpcException(
                            new Status(
                                StatusCode.Unavailable,
                                "The servers cannot be reached, and the agent has only older data."
                            )
                        );
                    }

                    if (Whole && shared.HasView)
                    {
                        (Whole, _hasSentView) = (false, true);
                        return new() { Full = shared.Table.Full() };
                    }

                    if (_waiting.TryDequeue(out var next))
                    {
                        _waitingInstances -= InstancesOf(next.Message);
                        _waitingBytes -= next.Bytes;
                        CountWaiting();

                        // Other followers get the same change, and the writer empties its message.
                        return next.Message.Delta is { } delta ? new() { Delta = delta } : next.Message;
                    }

                    _isBusy = false;
                }

                await _wish.Reader.ReadAsync(cancellation);
            }
        }

        public void Dispose() => all.Close(this);

        /// <summary>Whether the next message is long. Further changes count while it waits for its turn.</summary>
        private bool BeginLongMessage(out bool isUrgent)
        {
            lock (all._lock)
            {
                var bytes = Whole ? shared.Table.Bytes : _waitingBytes;
                var isLong = bytes > QuickBytes;
                isUrgent = LongAnswers.IsUrgent(isFirst: !_hasSentView, bytes);
                _isBusy |= isLong;
                return isLong;
            }
        }

        /// <summary>The whole view replaces changes without room, because it takes no memory while it waits.</summary>
        private void CountWaiting()
        {
            if (
                _isBusy
                && (
                    _waitingBytes > Math.Max(FewWaitingBytes, shared.Table.Bytes)
                    || TryHoldWaiting?.Invoke(_waitingBytes) == false
                )
            )
            {
                SendWhole();
            }
        }

        private static int InstancesOf(WatchServicesResponse message) =>
            message.Delta is { } delta ? delta.Set.Count + delta.Removed.Count : 0;
    }
}
