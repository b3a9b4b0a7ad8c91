using Grpc.Core;

namespace Concord.Client.Connection;

/// <summary>
/// Follows a stream over any number of connections. All long-lived streams of the client are based on it. Only this
/// class decides what a lost connection, a silent server or an expired token means.
/// </summary>
/// <remarks>
/// <para>The stream opens at the endpoint that all streams use. When it ends or fails, or when the server is silent for
/// too long, it is reported as lost, together with a pause. The next read waits for that pause and opens the stream
/// again. It uses another endpoint if the former one caused the loss. The pauses grow until a stream brings a message
/// that its reader can use.</para>
/// <para>Only one reader may use it. The server's silence counts only while the reader waits for a message, and not
/// while it processes one.</para>
/// </remarks>
internal abstract class ReconnectingStream<T>(FailoverInvoker invoker) : IAsyncDisposable
    where T : class
{
    private const int AttemptsAtBusyServer = 3;

    private StreamAttempt? _visit;
    private OpenStream? _open;
    private CancellationTokenSource? _end;

    /// <summary>Ends the stream when its reader stops.</summary>
    private CancellationTokenRegistration _stopping;
    private TimeSpan _pause;
    private volatile TaskCompletionSource _pauseEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasMessage;
    private volatile bool _wasHeard;

    /// <summary>Failed streams since the last message that the reader could use.</summary>
    protected int Failures { get; private set; }

    protected FailoverInvoker Invoker => invoker;

    protected ConcordClientOptions Options => invoker.Options;

    /// <summary>
    /// True if a new stream may be accepted after the user of this one was refused. A stream keeps the user that it had
    /// at its start, or none if access control was off. A certificate gets one more try, because it may name no user.
    /// </summary>
    protected bool MaySignInAgain => invoker.Tokens is not null || (invoker.HasCertificate && Failures == 0);

    /// <summary>The endpoint of the last message.</summary>
    protected Uri Endpoint => _visit!.Endpoint;

    /// <summary>The server has sent a message on the present stream.</summary>
    protected bool WasHeard => _wasHeard;

    /// <summary>
    /// True: the stream ends as soon as any call finds that the server does not answer. False: it ends only if this
    /// stream itself is silent.
    /// </summary>
    protected virtual bool LeavesWithOthers => true;

    /// <summary>The longest pause between two attempts.</summary>
    protected virtual TimeSpan PauseMax => Options.BackoffMax;

    /// <summary>
    /// How long the server may take to end the stream after its reader has stopped. Until then messages still arrive.
    /// </summary>
    protected virtual TimeSpan FarewellMax => TimeSpan.Zero;

    public virtual ValueTask DisposeAsync() => CloseAsync();

    /// <summary>Opens the stream at the endpoint of the visit.</summary>
    /// <param name="end">Cancelled when the stream is given up.</param>
    /// <param name="stop">Cancelled when the reader stops.</param>
    protected abstract OpenStream Open(StreamAttempt visit, CancellationTokenSource end, CancellationToken stop);

    /// <summary>
    /// Called when the reader begins to wait. It sets how long the server may be silent
    /// (<see cref="StreamAttempt.Allow"/>). The first message may take as long as any answer. After that, the limit is
    /// a few heartbeats.
    /// </summary>
    protected virtual void Listen(StreamAttempt visit) =>
        visit.Allow(_wasHeard ? Options.SilenceLimit : Options.CallTimeout);

    /// <summary>Called when a message has come. The reader may need any time to process it.</summary>
    protected virtual void Hear(StreamAttempt visit) => visit.Allow(Timeout.InfiniteTimeSpan);

    /// <summary>Returns the next message, or how the stream was lost.</summary>
    /// <exception cref="OperationCanceledException">The reader has stopped.</exception>
    /// <exception cref="ObjectDisposedException">The client is disposed.</exception>
    protected async Task<(T? Message, LostStream? Lost)> ReadAsync(CancellationToken stop)
    {
        if (_hasMessage)
        {
            // The reader could use the last message.
            (_hasMessage, Failures) = (false, 0);
        }

        if (_open is null)
        {
            stop.ThrowIfCancellationRequested();
            await _pauseEnded
                .Task.WaitAsync(_pause, Options.TimeProvider, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            _pause = TimeSpan.Zero;
        }

        var visit = _visit ??= new StreamAttempt(invoker, invoker.Ring.CurrentIndex, LeavesWithOthers);
        StreamAttemptResult reason;
        try
        {
            if (_open is null && await OpenAsync(visit, stop).ConfigureAwait(false) is { } gone)
            {
                reason = gone;
            }
            else
            {
                Listen(visit);
                if (await _open!.Messages.MoveNext(_end!.Token).ConfigureAwait(false))
                {
                    visit.Heard();
                    (_wasHeard, _hasMessage) = (true, true);
                    Hear(visit);
                    return (_open.Messages.Current, null);
                }

                reason = new(
                    new ConcordUnavailableException($"{CallErrors.Name(visit.Endpoint)} ended the stream."),
                    IsToBlame: true
                );
            }
        }
        catch (Exception error)
            when (visit.Over.IsCancellationRequested
                || error is RpcException or ConcordException or OperationCanceledException
            )
        {
            reason = visit.EndBy(error, stop);
        }

        stop.ThrowIfCancellationRequested();
        ObjectDisposedException.ThrowIf(invoker.IsDisposed, typeof(ConcordClient));
        return (null, await LoseAsync(reason).ConfigureAwait(false));
    }

    /// <summary>If the reader waits to open the stream again, it does so at once. Any thread may call this.</summary>
    protected void EndPause() => _pauseEnded.TrySetResult();

    /// <summary>Ends the stream because the reader cannot use its last message.</summary>
    protected Task<LostStream> LeaveAsync(ConcordException reason, CancellationToken stop) =>
        LoseAsync(_visit!.EndBy(reason, stop));

    /// <summary>Ends the stream. The next read opens another one at once.</summary>
    protected async ValueTask CloseAsync()
    {
        await EndAsync().ConfigureAwait(false);
        (_pause, _hasMessage, Failures) = (TimeSpan.Zero, false, 0);
    }

    /// <returns>Why no stream can be opened at the endpoint. Null: it is open.</returns>
    private async Task<StreamAttemptResult?> OpenAsync(StreamAttempt visit, CancellationToken stop)
    {
        if (await visit.BeginAsync(stop).ConfigureAwait(false) is { } gone)
        {
            return gone;
        }

        var end = _end = CancellationTokenSource.CreateLinkedTokenSource(visit.Over);
        _stopping = stop.Register(() =>
        {
            if (FarewellMax == TimeSpan.Zero)
            {
                end.Cancel();
            }
            else
            {
                end.CancelAfter(FarewellMax);
            }
        });
        _wasHeard = false;
        _open = Open(visit, end, stop);
        return null;
    }

    private async Task<LostStream> LoseAsync(StreamAttemptResult end)
    {
        var (ring, visit) = (invoker.Ring, _visit!);
        var most = PauseMax;
        var hinted = Backoff.Hinted(end.Reason, most);

        // A busy server must not get a new handshake for each attempt. It may also stay full, so the client moves on
        // after a few.
        var isBusy = hinted is not null && !RetryRules.BlamesEndpoint(end.Reason);
        if (end.IsToBlame && (!isBusy || (Failures + 1) % AttemptsAtBusyServer == 0))
        {
            ring.MoveOnFrom(visit.At);
        }

        var needsToken = MaySignInAgain && end.Reason is ConcordServerException { IsTokenRefusal: true };
        await EndAsync().ConfigureAwait(false);
        (_hasMessage, Failures) = (false, Failures + 1);
        _pauseEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // With a new token the stream opens again at once. Meanwhile it looks broken to the server, and so do the
        // instances that are registered on it.
        _pause =
            needsToken && Failures == 1
                ? TimeSpan.Zero
                : Backoff.Wait(Failures, ring.Count, most < Options.BackoffMin ? most : Options.BackoffMin, most);
        _pause = hinted > _pause ? hinted.Value : _pause;
        return new(end.Reason, visit.Endpoint, _pause, HaveAllFailed: Failures >= ring.Count)
        {
            NeedsToken = needsToken,
        };
    }

    private async ValueTask EndAsync()
    {
        if (_end is not null)
        {
            await _end.CancelAsync().ConfigureAwait(false);
        }

        if (_open is not null)
        {
            _open.Call.Dispose();
            await _open.Writing.ConfigureAwait(false);
        }

        await _stopping.DisposeAsync().ConfigureAwait(false);
        _end?.Dispose();
        _visit?.Dispose();
        (_open, _end, _visit) = (null, null, null);
    }

    /// <summary>A stream that is open at one endpoint.</summary>
    /// <param name="Call">The stream ends when this is disposed.</param>
    /// <param name="Writing">Completes when nothing more is sent on the stream. It must not fail.</param>
    protected sealed record OpenStream(IAsyncStreamReader<T> Messages, IDisposable Call, Task Writing);
}

/// <summary>How a stream was lost.</summary>
/// <param name="Wait">The time until the next attempt.</param>
/// <param name="HaveAllFailed">True if every endpoint has been tried since the last message.</param>
internal sealed record LostStream(ConcordException Reason, Uri Endpoint, TimeSpan Wait, bool HaveAllFailed)
{
    /// <summary>True if the server did not accept the token. The client then signs in again.</summary>
    public bool NeedsToken { get; init; }

    /// <summary>
    /// True if the servers refuse the stream and would do so again. A fault in a server is not a refusal.
    /// </summary>
    public bool IsFinal =>
        Reason is ConcordServerException { IsTransient: false, Status: not (StatusCode.Internal or StatusCode.Unknown) }
        && !NeedsToken;
}
