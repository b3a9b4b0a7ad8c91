using Grpc.Core;

namespace Concord.Client.Connection;

/// <summary>
/// One stream at one endpoint. This class signs in, checks whether the server answers, ends the stream when the server
/// is silent, and reports why the stream ended. The reader of the stream opens the next one.
/// </summary>
internal sealed class StreamAttempt : IDisposable
{
    private readonly FailoverInvoker _invoker;
    private readonly CancellationTokenSource _silence;
    private readonly CancellationTokenRegistration _leaving;
    private readonly CancellationTokenRegistration _givingUp;
    private readonly IDisposable? _attention;
    private int _token;

    /// <param name="leavesWithOthers">
    /// True: the stream ends as soon as any call finds that the server does not answer. False: it ends only if this
    /// stream itself is silent.
    /// </param>
    /// <param name="caller">Cancelled when the reader gives up.</param>
    public StreamAttempt(
        FailoverInvoker invoker,
        int at,
        bool leavesWithOthers = true,
        CancellationToken caller = default
    )
    {
        (_invoker, At, _token) = (invoker, at, invoker.Tokens?.Version ?? 0);
        _silence = new CancellationTokenSource(Timeout.InfiniteTimeSpan, invoker.Options.TimeProvider);
        _givingUp = caller.Register(_silence.Cancel);
        if (leavesWithOthers)
        {
            _leaving = invoker.Ring.Silent(at).Register(_silence.Cancel);
            _attention = invoker.Pulse?.Attend(at);
        }
    }

    /// <summary>The index of the endpoint.</summary>
    public int At { get; }

    public Uri Endpoint => _invoker.Ring[At];

    /// <summary>Fires when the server was silent for too long, or when the reader has given up.</summary>
    public CancellationToken Over => _silence.Token;

    /// <summary>Signs in. Then checks a server that has not answered for a while.</summary>
    /// <returns>Why no stream can be opened here. Null: it can be opened.</returns>
    public async Task<StreamAttemptResult?> BeginAsync(CancellationToken stop)
    {
        if (_invoker.Tokens is { } tokens)
        {
            try
            {
                await tokens.GetAsync(stop).ConfigureAwait(false);
                _token = tokens.Version;
            }
            catch (ConcordException error)
            {
                return new(error, IsToBlame: false);
            }
        }

        // Without this check, a frozen server would be noticed late.
        return
            _invoker.Pulse is { } pulse
            && !_invoker.Ring.IsFresh(At)
            && await pulse.TakeAsync(At).WaitAsync(stop).ConfigureAwait(false) is { } gone
            ? new(gone, IsToBlame: true)
            : null;
    }

    /// <summary>Sets how long the server may be silent from now on.</summary>
    public void Allow(TimeSpan silence) => _silence.CancelAfter(LongTimes.ForTimer(silence));

    public void GiveUp() => _silence.Cancel();

    /// <summary>Notes that a message has come.</summary>
    public void Heard() => _invoker.Ring.Heard(At);

    /// <summary>The exception to throw for an error of the stream.</summary>
    /// <param name="caller">The token of the reader.</param>
    public Exception Translate(RpcException error, CancellationToken caller)
    {
        if (_silence.IsCancellationRequested && !caller.IsCancellationRequested)
        {
            return new ConcordUnavailableException($"{CallErrors.Name(Endpoint)} does not answer", error);
        }

        if (TokenSource.IsRefusal(error))
        {
            // The next stream signs in again.
            _invoker.Tokens?.Invalidate(_token);
        }

        return _invoker.Translate(error, At, caller);
    }

    /// <summary>The reason why the stream ended, for the exception that it threw.</summary>
    /// <param name="stop">Cancelled when nobody needs the stream any more.</param>
    public StreamAttemptResult EndBy(Exception error, CancellationToken stop)
    {
        if (_silence.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            return new(
                new ConcordUnavailableException($"{CallErrors.Name(Endpoint)} did not answer in time.", error)
                {
                    TimedOut = true,
                },
                IsToBlame: true
            );
        }

        switch (error is RpcException answered ? Translate(answered, stop) : error)
        {
            // An expired token is not the fault of the endpoint.
            case ConcordServerException { IsTokenRefusal: true } refusal:
                _invoker.Tokens?.Invalidate(_token);
                return new(refusal, IsToBlame: false);
            case ConcordServerException refusal when RetryRules.IsAboutRequest(refusal.Status) || refusal.IsTooLong:
                // Another server would refuse it too.
                return new(refusal, IsToBlame: false);
            case ConcordException reason:
                return new(reason, IsToBlame: true);
            default:
                return new(new ConcordUnavailableException("The client was stopped.", error), IsToBlame: false);
        }
    }

    public void Dispose()
    {
        _givingUp.Dispose();
        _leaving.Dispose();
        _attention?.Dispose();
        _silence.Dispose();
    }
}

/// <summary>Why a stream ended, and whether the next one should use another endpoint.</summary>
internal readonly record struct StreamAttemptResult(ConcordException Reason, bool IsToBlame);
