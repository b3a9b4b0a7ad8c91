using Concord.Client.Connection;
using Grpc.Core;
using Etcd = Concord.Protocol.Etcd;

namespace Concord.Client.Kv;

/// <summary>All watches of a client over one stream.</summary>
/// <remarks>
/// The reader never waits for a consumer. If a consumer is slow, its buffer fills, and the watch is cancelled at the
/// server. When the buffer has room again, the watch is created again from the revision that it had reached. So the
/// server's history is the longer buffer.
/// </remarks>
internal sealed class WatchStream(FailoverInvoker invoker, ConcordClientOptions options)
    : ReconnectingDuplexStream<Etcd.WatchRequest, Etcd.WatchResponse>(invoker, options, "Concord.Client.Watches")
{
    private readonly HashSet<KvWatch> _watches = [];

    /// <summary>The watches that are open at the server, by the server's numbers.</summary>
    private readonly Dictionary<long, KvWatch> _open = [];

    /// <summary>
    /// The watches that the server was asked to create, in order, and how often each had been requested then. The
    /// server answers in order, and a refusal carries no number.
    /// </summary>
    private readonly Queue<(KvWatch Watch, int Question)> _opening = [];

    private readonly List<long> _cancels = [];

    protected override string Name => "watch";

    protected override bool HasUsers_NeedsGate => _watches.Count > 0;

    public KvWatch Add(KvClient kv, KeyRange range, WatchOptions watchOptions)
    {
        var watch = new KvWatch(this, Gate, kv, range, watchOptions, Options);
        lock (Gate)
        {
            _watches.Add(watch);
            Start_NeedsGate();
        }

        return watch;
    }

    public void Remove(KvWatch watch)
    {
        lock (Gate)
        {
            if (_watches.Remove(watch))
            {
                Cancel_NeedsGate(watch);
            }
        }
    }

    /// <summary>The revision that the watch has reached belongs to another store than the present one.</summary>
    public void Outdated_NeedsGate(KvWatch watch, long revision)
    {
        Cancel_NeedsGate(watch);
        watch.Compacted_NeedsGate(revision);
    }

    protected override void EndUsers_NeedsGate()
    {
        foreach (var watch in _watches)
        {
            watch.Refuse_NeedsGate(
                new ObjectDisposedException(nameof(ConcordClient), "The client was disposed while a watch was open.")
            );
        }

        _watches.Clear();
    }

    protected override AsyncDuplexStreamingCall<Etcd.WatchRequest, Etcd.WatchResponse> Open(
        CallInvoker endpoint,
        CallOptions call
    ) => new Etcd.Watch.WatchClient(endpoint).Watch(call);

    protected override void Begin_NeedsGate()
    {
        _open.Clear();
        _opening.Clear();
        _cancels.Clear();
        foreach (var watch in _watches)
        {
            watch.Begin_NeedsGate();
        }
    }

    protected override TimeSpan TakeDue_NeedsGate(List<Etcd.WatchRequest> due)
    {
        due.AddRange(_cancels.Select(id => new Etcd.WatchRequest { CancelRequest = new() { WatchId = id } }));
        _cancels.Clear();
        foreach (var watch in _watches.Where(watch => watch.State == KvWatchState.Due))
        {
            due.Add(new() { CreateRequest = watch.Ask_NeedsGate() });
            _opening.Enqueue((watch, watch.Questions));
        }

        return Timeout.InfiniteTimeSpan;
    }

    protected override TimeSpan SilenceLimit_NeedsGate() =>
        _opening.Count > 0 ? Options.CallTimeout : Timeout.InfiniteTimeSpan;

    protected override void OnAnswer(Etcd.WatchResponse answer, Uri endpoint)
    {
        lock (Gate)
        {
            // The token has expired, or the user's password was changed. The token belongs to the stream, so all
            // watches continue on a new one.
            if (MaySignInAgain && answer.Canceled && TokenSource.IsRefusal(answer.CancelReason))
            {
                throw CallErrors.TokenRefused(answer.CancelReason);
            }

            if (answer.Created)
            {
                OnCreated_NeedsGate(answer);
            }
            else if (_open.TryGetValue(answer.WatchId, out var watch))
            {
                OnNews_NeedsGate(watch, answer);
            }

            // Otherwise the message is late and for a cancelled watch, or it is a progress notice that was not
            // requested.
        }
    }

    protected override void OnLost(LostStream lost)
    {
        lock (Gate)
        {
            foreach (var watch in _watches)
            {
                if (lost.IsFinal)
                {
                    // The server refused the stream itself, for example because the password is wrong.
                    watch.Refuse_NeedsGate(lost.Reason);
                }
                else
                {
                    watch.Interrupt_NeedsGate(lost.Reason, lost.Wait);
                }
            }
        }
    }

    private void OnCreated_NeedsGate(Etcd.WatchResponse answer)
    {
        if (!_opening.TryDequeue(out var asked))
        {
            throw new ConcordUnavailableException("The server created a watch that it was not asked for.");
        }

        // The watch may have been disposed of, or a new list may have replaced its starting point.
        var (watch, question) = asked;
        var isWanted = _watches.Contains(watch) && watch.State == KvWatchState.Opening && watch.Questions == question;
        if (isWanted && answer.Canceled)
        {
            Close_NeedsGate(watch, answer);
        }
        else if (isWanted)
        {
            _open.Add(answer.WatchId, watch);
            watch.Opened_NeedsGate(answer.WatchId, answer.Header);
        }
        else if (!answer.Canceled)
        {
            _cancels.Add(answer.WatchId);
            Wake();
        }
    }

    private void OnNews_NeedsGate(KvWatch watch, Etcd.WatchResponse answer)
    {
        if (answer.Canceled)
        {
            _open.Remove(answer.WatchId);
            Close_NeedsGate(watch, answer);
            return;
        }

        watch.Receive_NeedsGate(answer);
        if (watch.IsFull_NeedsGate)
        {
            Cancel_NeedsGate(watch);
            watch.State = KvWatchState.Full;
        }
    }

    private static void Close_NeedsGate(KvWatch watch, Etcd.WatchResponse answer)
    {
        if (answer.CompactRevision > 0)
        {
            watch.Compacted_NeedsGate(answer.CompactRevision);
            return;
        }

        watch.Refuse_NeedsGate(
            CallErrors.From(
                new Protocol.V1.ErrorDetail
                {
                    Code = "watch_refused",
                    Message = answer.CancelReason.Length > 0 ? answer.CancelReason : "The server cancelled the watch.",
                }
            )
        );
    }

    private void Cancel_NeedsGate(KvWatch watch)
    {
        if (watch.State != KvWatchState.Open)
        {
            return;
        }

        _open.Remove(watch.Id);
        _cancels.Add(watch.Id);
        Wake();
    }
}
