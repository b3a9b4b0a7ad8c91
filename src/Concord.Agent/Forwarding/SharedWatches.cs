using System.Threading.Channels;
using Concord.Agent.Cache;
using Concord.Client;
using Concord.Client.Registry;
using Concord.Protocol.V1;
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

    /// <summary>The most instances in the views of these watches. The last watch stays with any number.</summary>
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
    private readonly Dictionary<InstanceFilter, Shared> _open = [];

    /// <summary>The open watches without followers, the oldest first.</summary>
    private readonly List<Shared> _idle = [];
    private readonly CancellationTokenSource _stopping = new();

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
    public Reader Open(
        InstanceFilter filter,
        long knownRevision = 0,
        ulong knownView = 0,
        Func<long, bool>? tryHold = null
    )
    {
        lock (_lock)
        {
            if (!_open.TryGetValue(filter, out var shared))
            {
                _open.Add(filter, shared = new(filter));
                shared.Running = FollowAsync(shared);
            }

            var reader = new Reader(this, shared, knownRevision, knownView) { TryHold = tryHold };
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

    private void Close(Reader reader)
    {
        lock (_lock)
        {
            var shared = reader.Shared;
            shared.Readers.Remove(reader);
            shared.CountView();
            if (
                shared is not { Readers.Count: 0, Idle: null, Stop.IsCancellationRequested: false }
                || _stopping.IsCancellationRequested
            )
            {
                return;
            }

            shared.Idle = time.CreateTimer(_ => Forget(shared), null, Linger, Timeout.InfiniteTimeSpan);
            _idle.Add(shared);
            while (
                _idle.Count > IdleMax
                || (_idle.Count > 1 && _idle.Sum(static one => one.Table.Count) > IdleInstancesMax)
                || (_idle.Count > 1 && _idle.Sum(static one => one.FilterBytes + one.Table.Bytes) > IdleBytesMax)
            )
            {
                Forget(_idle[0]);
            }
        }
    }

    private void Forget(Shared shared)
    {
        lock (_lock)
        {
            if (shared.Idle is not null)
            {
                EndIdle(shared);
                _open.Remove(shared.Filter);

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

    private async Task FollowAsync(Shared shared)
    {
        await Task.Yield();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(shared.Stop.Token, _stopping.Token);
        await using var follower = new InstancesFollower(upstream.Servers, shared.Filter, upstream.Headers);

        // A member without a leader refuses a follower that has a newer view, but only if the follower names it.
        if (store.Recall(Kind, shared.Filter, ListServiceInstancesResponse.Parser) is { View: not 0 } known)
        {
            follower.ContinueFrom(known);
            lock (_lock)
            {
                shared.Table.Set(known);
                shared.CountView();
            }
        }

        _ = OfferKnownAsync(shared, stop.Token);
        _ = KeepAsync(shared, stop.Token);
        try
        {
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
            Refuse(shared, error);
        }
    }

    /// <summary>
    /// Sends the view of an earlier run if the servers do not answer soon. It also sends heartbeats while there are no
    /// messages.
    /// </summary>
    private async Task OfferKnownAsync(Shared shared, CancellationToken stop)
    {
        try
        {
            await Task.Delay(FreshWithin, time, stop);
            if (!shared.HasView && store.Recall(Kind, shared.Filter, ListServiceInstancesResponse.Parser) is { } known)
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
                        shared.Readers.ForEach(static reader => reader.SendWhole());
                    }
                }
            }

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
            store.Remember(Kind, shared.Filter, view, era);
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
                    shared.Readers.ForEach(reader => reader.Send(message));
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

    private void Refuse(Shared shared, ConcordException error)
    {
        var refusal = Upstream.Translate(error);
        lock (_lock)
        {
            // It may have been dropped for lack of followers, and been opened again since.
            if (_open.GetValueOrDefault(shared.Filter) == shared)
            {
                _open.Remove(shared.Filter);
            }

            EndIdle(shared);
            shared.IsNews = false;
            shared.Stop.Cancel();
            shared.Readers.ForEach(reader => reader.Refuse(refusal));
        }

        upstream.Refused(Kind, shared.Filter, error);
    }

    /// <summary>One watch at the servers. Its fields are guarded by the shared lock.</summary>
    public sealed class Shared(InstanceFilter filter)
    {
        public InstanceFilter Filter { get; } = filter;

        public long FilterBytes { get; } = ParsedSize.OfRequest(filter);

        public InstanceTable Table { get; } = new();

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

        /// <summary>The view counts once, for the oldest follower that has room for it.</summary>
        public void CountView() => _ = Readers.Exists(reader => reader.TryHold?.Invoke(Table.Bytes) ?? true);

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
        private readonly Queue<WatchServicesResponse> _waiting = new();
        private int _waitingInstances;
        private RpcException? _refusal;

        public Shared Shared => shared;

        public Func<long, bool>? TryHold { get; init; }

        /// <summary>The next message is the whole view, which includes the waiting changes.</summary>
        public bool Whole { get; set; }

        public void Wake() => _wish.Writer.TryWrite(true);

        public void SendWhole()
        {
            _waiting.Clear();
            _waitingInstances = 0;
            Whole = true;
            Wake();
        }

        public void Send(WatchServicesResponse message)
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

            _waiting.Enqueue(message);
            _waitingInstances += InstancesOf(message);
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
                lock (all._lock)
                {
                    cancellation.ThrowIfCancellationRequested();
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
                        Whole = false;
                        return new() { Full = shared.Table.Full() };
                    }

                    if (_waiting.TryDequeue(out var message))
                    {
                        _waitingInstances -= InstancesOf(message);
                        return message;
                    }
                }

                await _wish.Reader.ReadAsync(cancellation);
            }
        }

        public void Dispose() => all.Close(this);

        private static int InstancesOf(WatchServicesResponse message) =>
            message.Delta is { } delta ? delta.Set.Count + delta.Removed.Count : 0;
    }
}
