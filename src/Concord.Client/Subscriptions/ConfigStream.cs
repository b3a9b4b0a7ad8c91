using Concord.Client.Connection;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Subscriptions;

/// <summary>One stream for many subscriptions. It ends with the last subscription.</summary>
/// <remarks>
/// Each subscription knows what it has to send: its request, or its newest report. If reports follow quickly, only the
/// last one is sent.
/// </remarks>
internal sealed class ConfigStream(FailoverInvoker invoker, ConcordClientOptions options)
    : ReconnectingDuplexStream<V1.WatchConfigRequest, V1.WatchConfigResponse>(
        invoker,
        options,
        "Concord.Client.Configs"
    )
{
    private readonly Dictionary<int, ViewFeed> _subscriptions = [];
    private readonly List<V1.WatchConfigRequest> _goodbyes = [];
    private readonly V1.Instance _instance = InstanceIdentity.Of(options.Host);
    private int _lastNumber;
    private int _connection;

    // Only the reader of the stream uses these.
    private AsyncDuplexStreamingCall<V1.WatchConfigRequest, V1.WatchConfigResponse>? _call;
    private bool _hasTakenAnswer;
    private bool _hasLeftStaleMember;

    /// <summary>The number of its subscriptions.</summary>
    public int Count
    {
        get
        {
            lock (Gate)
            {
                return _subscriptions.Count;
            }
        }
    }

    protected override string Name => "configuration";

    protected override bool HasUsers_NeedsGate => _subscriptions.Count > 0;

    public void Add(ViewFeed subscription)
    {
        lock (Gate)
        {
            subscription.Attach(this, ++_lastNumber);
            _subscriptions.Add(subscription.Number, subscription);
            Start_NeedsGate();
        }
    }

    public async ValueTask RemoveAsync(ViewFeed subscription)
    {
        Task running;
        lock (Gate)
        {
            if (!_subscriptions.Remove(subscription.Number))
            {
                return;
            }

            subscription.EndWaits();
            subscription.TakeGoodbye(_goodbyes);
            Wake();
            if (_subscriptions.Count > 0)
            {
                return;
            }

            running = Stop_NeedsGate();
        }

        await running.ConfigureAwait(false);
    }

    protected override AsyncDuplexStreamingCall<V1.WatchConfigRequest, V1.WatchConfigResponse> Open(
        CallInvoker endpoint,
        CallOptions call
    ) => _call = new V1.Configs.ConfigsClient(endpoint).Watch(call);

    protected override void EndUsers_NeedsGate()
    {
        foreach (var subscription in _subscriptions.Values)
        {
            subscription.EndWaits();
        }
    }

    protected override void Begin_NeedsGate()
    {
        _connection++;
        _goodbyes.Clear();
    }

    /// <summary>The server ends a stream without subscriptions at once, so the client need not wait.</summary>
    protected override void TakeLast_NeedsGate(List<V1.WatchConfigRequest> due)
    {
        due.AddRange(_goodbyes);
        _goodbyes.Clear();
    }

    protected override TimeSpan TakeDue_NeedsGate(List<V1.WatchConfigRequest> due)
    {
        TakeLast_NeedsGate(due);
        var next = Timeout.InfiniteTimeSpan;
        foreach (var subscription in _subscriptions.Values)
        {
            if (
                subscription.TakeDue(_connection, _instance, due) is { } wait
                && (next == Timeout.InfiniteTimeSpan || wait < next)
            )
            {
                next = wait;
            }
        }

        return next;
    }

    /// <summary>
    /// The first answer must come within the time for a call. Later the server may be silent for some heartbeats.
    /// </summary>
    protected override TimeSpan SilenceLimit_NeedsGate() => WasHeard ? Options.SilenceLimit : Options.CallTimeout;

    protected override void OnAnswer(V1.WatchConfigResponse answer, Uri endpoint)
    {
        if (MaySignInAgain && answer.Refusal?.Error is { Code: CallErrors.Unauthenticated } refusal)
        {
            // The server has begun to check access, or the token has expired. The token belongs to the stream, so all
            // subscriptions continue on a new one.
            throw CallErrors.TokenRefused(refusal.Message);
        }

        // A program may use its first settings for life, so the other members are asked before a stale one counts.
        if (!_hasTakenAnswer && Failures < Invoker.Ring.Count - 1 && IsStale())
        {
            _hasLeftStaleMember = true;
            throw new ConcordUnavailableException("This member has no leader, so its settings may be out of date.");
        }

        (_hasTakenAnswer, _hasLeftStaleMember) = (true, false);
        ViewFeed? subscription;
        lock (Gate)
        {
            subscription = _subscriptions.GetValueOrDefault(answer.Subscription);
        }

        if (subscription?.NeedsAnotherMember(answer, Invoker.Ring.Count) == true)
        {
            throw new ConcordServerException(StatusCode.Unavailable, answer.Refusal!.Error, inner: null);
        }

        subscription?.OnMessage(answer, endpoint);
    }

    protected override void OnLost(LostStream lost)
    {
        ClientTelemetry.StreamLost();
        ViewFeed[] subscriptions;
        lock (Gate)
        {
            subscriptions = [.. _subscriptions.Values];
        }

        // A stale member has not failed: the second round takes its answer.
        var haveAllFailed = lost.HaveAllFailed && (!_hasLeftStaleMember || Failures >= 2 * Invoker.Ring.Count);
        foreach (var subscription in subscriptions)
        {
            subscription.OnDisconnected(lost.Endpoint, ReasonOf(lost), haveAllFailed);
        }
    }

    protected override void OnBack(Uri endpoint, int failures) =>
        ClientLog.StreamBack(Log, CallErrors.Name(endpoint), failures);

    protected override void LogLost(LogLevel level, LostStream lost) =>
        ClientLog.StreamLost(Log, level, CallErrors.Name(lost.Endpoint), ReasonOf(lost), lost.Wait);

    /// <summary>The headers have arrived before the first message.</summary>
    private bool IsStale() =>
        _call!.ResponseHeadersAsync is { IsCompletedSuccessfully: true } headers
        && headers.Result.Get(V1.ConcordHeaders.Stale) is not null;

    private static string ReasonOf(LostStream lost) =>
        lost.Reason is ConcordUnavailableException { TimedOut: true } ? "no sign of life" : lost.Reason.Message;
}
