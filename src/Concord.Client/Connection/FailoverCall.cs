using System.Diagnostics.CodeAnalysis;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Client.Connection;

/// <summary>
/// One unary call. It is made at one endpoint after another, as far as <see cref="RetryRules"/> allow.
/// </summary>
/// <remarks>
/// <para>There are at most two rounds over the endpoints, with a pause between them. Then the caller gets the error. If
/// no connection was possible in the first round, there is no second one.</para>
/// <para>If there are several endpoints, a silent one is left soon (<see cref="EndpointProbe"/>). A write is sent only
/// to an endpoint that has answered a moment ago, so that it is not lost in a frozen server. A slow read is sent to
/// another server too, and the first answer counts.</para>
/// <para>The stale answer of a member without a leader counts only if no other member answers.</para>
/// </remarks>
internal sealed class FailoverCall<TRequest, TResponse>(
    FailoverInvoker owner,
    Method<TRequest, TResponse> method,
    string? host,
    CallOptions call,
    TRequest request
)
    where TRequest : class
    where TResponse : class
{
    private const int RoundsMax = 2;

    /// <summary>
    /// After this many answers to the health check without an answer to the call, another endpoint gets the call too.
    /// This takes about 1.5 s.
    /// </summary>
    private const int PulsesAlone = 2;

    private readonly TaskCompletionSource<Metadata> _headers = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly bool _isRead = RetryRules.IsRead(method.FullName, request);

    /// <summary>The attempts in flight, the newest last. The lock is the list itself.</summary>
    private readonly List<Attempt> _attempts = new(1);

    private volatile AsyncUnaryCall<TResponse>? _last;
    private volatile bool _disposed;
    private AsyncUnaryCall<TResponse>? _stale;

    public AsyncUnaryCall<TResponse> Start() =>
        new(RunAsync(), _headers.Task, () => _last!.GetStatus(), () => _last!.GetTrailers(), Dispose);

    private async Task<TResponse> RunAsync()
    {
        try
        {
            if (owner.Tokens is { } tokens)
            {
                await InTimeAsync(tokens.GetAsync(call.CancellationToken)).ConfigureAwait(false);
            }

            return await FindAnswerAsync().ConfigureAwait(false);
        }
        catch (ConcordException error) when (_stale is not null && !_disposed && !IsAboutRequest(error))
        {
            return await TakeAsync(_stale).ConfigureAwait(false);
        }
        finally
        {
            _headers.TrySetCanceled(CancellationToken.None);
            EndAttempts();
        }
    }

    private static bool IsAboutRequest(ConcordException error) =>
        error is ConcordServerException refused && RetryRules.IsAboutRequest(refused.Status);

    /// <summary>Makes an attempt that has succeeded the answer of the call.</summary>
    private async Task<TResponse> TakeAsync(AsyncUnaryCall<TResponse> answered)
    {
        _last = answered;
        _headers.TrySetResult(await answered.ResponseHeadersAsync.ConfigureAwait(false));
        return await answered.ResponseAsync.ConfigureAwait(false);
    }

    private async Task<TResponse> FindAnswerAsync()
    {
        // This is allocated only after a failure.
        HashSet<int>? tried = null;
        List<Exception> failures = [];
        var (hasSignedInAgain, round) = (false, 1);
        while (true)
        {
            if (owner.Ring.Next(tried ?? EndpointRing.None) is { } at)
            {
                var gone = await GoneBeforeAsync(at, owner.Ring.Count - (tried?.Count ?? 0)).ConfigureAwait(false);
                if (gone is not null)
                {
                    failures.Add(gone);
                    (tried ??= []).Add(at);
                    continue;
                }

                Begin(at);
            }
            else if (_attempts.Count == 0)
            {
                if (_stale is not null)
                {
                    return await TakeAsync(_stale).ConfigureAwait(false);
                }

                if (
                    round++ == RoundsMax
                    || failures.All(one => one is ConcordUnavailableException { NothingSent: true })
                    || !await PauseAsync(failures[^1]).ConfigureAwait(false)
                )
                {
                    Fail(failures);
                }

                tried = null;
                continue;
            }

            var newest = _attempts[^1];
            if (
                await EndOfOneAsync(newest, mayAskAnother: _isRead && (tried?.Count ?? 0) + 1 < owner.Ring.Count)
                    .ConfigureAwait(false)
                is not { } ended
            )
            {
                (tried ??= []).Add(newest.At);
                continue;
            }

            try
            {
                if (ended.Gone is not null)
                {
                    failures.Add(ended.Gone);
                }
                else
                {
                    await ended.Call.ResponseAsync.ConfigureAwait(false);
                    var headers = await ended.Call.ResponseHeadersAsync.ConfigureAwait(false);
                    Remove(ended);
                    if (!_isRead || headers.Get(ConcordHeaders.Stale) is null)
                    {
                        owner.Ring.Answered(ended.At);
                        return await TakeAsync(ended.Call).ConfigureAwait(false);
                    }

                    _stale ??= ended.Call;
                    owner.Ring.Heard(ended.At);
                    owner.Ring.MoveOnFrom(ended.At);
                    (tried ??= []).Add(ended.At);
                    continue;
                }
            }
            catch (RpcException error)
            {
                if (
                    !_disposed
                    && !hasSignedInAgain
                    && owner.Tokens is { } tokens
                    && (TokenSource.IsRefusal(error) || (owner.HasCertificate && tokens.WasMissed(error, ended.Token)))
                )
                {
                    // The call was refused before anything was done, so even a write may be repeated.
                    tokens.Invalidate(ended.Token);
                    hasSignedInAgain = true;
                    End(ended);
                    await InTimeAsync(tokens.GetAsync(call.CancellationToken)).ConfigureAwait(false);
                    continue;
                }

                failures.Add(owner.Translate(error, ended.At, call.CancellationToken, call.Deadline));
            }

            if (_disposed || !RetryRules.MayRepeat(failures[^1], _isRead))
            {
                Fail(failures);
            }

            (tried ??= []).Add(ended.At);
            End(ended);
        }
    }

    /// <summary>
    /// Checks an endpoint that has not answered for a while. Null: it answers. Otherwise nothing is sent to it.
    /// </summary>
    /// <param name="left">The number of endpoints that share the remaining time.</param>
    private async Task<ConcordUnavailableException?> GoneBeforeAsync(int at, int left)
    {
        if (owner.Pulse is not { } pulse || (_isRead ? owner.Ring.IsProven(at) : owner.Ring.IsFresh(at)))
        {
            return null;
        }

        try
        {
            var gone = await pulse
                .TakeAsync(at)
                .WaitAsync(TimeLeft / left, owner.Options.Deadlines, call.CancellationToken)
                .ConfigureAwait(false);
            return gone is null ? null : new(gone.Message, gone) { NothingSent = true };
        }
        catch (TimeoutException error)
        {
            return new($"{CallErrors.Name(owner.Ring[at])} did not answer in time", error) { NothingSent = true };
        }
    }

    private void Begin(int at)
    {
        if (!_isRead)
        {
            owner.Options.BeforeWrite?.Invoke(request);
        }

        var token = owner.Tokens?.Version ?? 0;
        var attempt = new Attempt(owner.At(at).AsyncUnaryCall(method, host, call, request), at, token);
        _last = attempt.Call;
        lock (_attempts)
        {
            _attempts.Add(attempt);
        }

        if (_disposed)
        {
            attempt.End();
        }
    }

    /// <summary>
    /// The next attempt that ends. Null: the newest attempt takes long, although its server answers health checks.
    /// </summary>
    private async Task<Attempt?> EndOfOneAsync(Attempt newest, bool mayAskAnother)
    {
        // With one endpoint, the call can only wait.
        if (owner.Pulse is not { } pulse)
        {
            return newest;
        }

        var (wait, wasSilent) = (EndpointProbe.Silence, false);
        for (var pulses = 1; ; pulses++)
        {
            Task one =
                _attempts.Count == 1
                    ? newest.Call.ResponseAsync
                    : Task.WhenAny(_attempts.Select(static attempt => attempt.Call.ResponseAsync));
            await one.WaitAsync(wait, owner.Options.TimeProvider)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (Ended() is { } ended)
            {
                return ended;
            }

            var asking = pulse.TakeAsync(newest.At);
            await Task.WhenAny(one, asking).ConfigureAwait(false);
            if (Ended() is { } meanwhile)
            {
                return meanwhile;
            }

            if (await asking.ConfigureAwait(false) is { } gone)
            {
                // The server may only be busy and still do the write, and then the caller would not know the result. So
                // the server gets a second chance.
                if (_isRead || wasSilent)
                {
                    return newest with { Gone = new ConcordUnavailableException(gone.Message, gone) };
                }

                wasSilent = true;
                continue;
            }

            wasSilent = false;
            if (mayAskAnother && pulses >= PulsesAlone)
            {
                return null;
            }

            // A busy cluster must not get many more health checks.
            wait *= 2;
        }

        Attempt? Ended() => _attempts.Find(static attempt => attempt.Call.ResponseAsync.IsCompleted);
    }

    private TimeSpan TimeLeft =>
        call.Deadline is { } deadline && deadline - owner.Options.Deadlines.GetUtcNow().UtcDateTime is var left
            ? left > TimeSpan.Zero
                ? LongTimes.ForTimer(left)
                : TimeSpan.Zero
            : owner.Options.CallTimeout;

    private async Task InTimeAsync(ValueTask<string?> signingIn)
    {
        if (signingIn.IsCompletedSuccessfully)
        {
            return;
        }

        try
        {
            await signingIn
                .AsTask()
                .WaitAsync(TimeLeft, owner.Options.Deadlines, call.CancellationToken)
                .ConfigureAwait(false);
        }
        catch (TimeoutException error)
        {
            throw new ConcordUnavailableException("No server answered the sign-in in time", error)
            {
                NothingSent = true,
                TimedOut = true,
            };
        }
    }

    /// <returns>False if there is no time left.</returns>
    private async Task<bool> PauseAsync(Exception last)
    {
        var pause = Backoff.Hinted(last, owner.Options.BackoffMax)
            ?? Backoff.Wait(failures: 1, endpoints: 1, owner.Options.BackoffMin, owner.Options.BackoffMax);
        if (pause >= TimeLeft)
        {
            return false;
        }

        await Task.Delay(pause, owner.Options.Deadlines, call.CancellationToken).ConfigureAwait(false);
        return !_disposed;
    }

    [DoesNotReturn]
    private void Fail(List<Exception> failures)
    {
        var last = failures[^1];
        if (
            failures.Count == 1
            || last is not ConcordUnavailableException
            || !failures.All(one => one is ConcordUnavailableException { NothingSent: true })
        )
        {
            throw last;
        }

        throw new ConcordUnavailableException(CallErrors.NoneReached(owner.Ring.All, last.Message), last)
        {
            NothingSent = true,
            IsForeign = failures.TrueForAll(static one => one is ConcordUnavailableException { IsForeign: true }),
        };
    }

    private void Remove(Attempt attempt)
    {
        lock (_attempts)
        {
            _attempts.RemoveAll(one => one.Call == attempt.Call);
        }
    }

    private void End(Attempt attempt)
    {
        Remove(attempt);
        attempt.End();
    }

    private void Dispose()
    {
        _disposed = true;
        EndAttempts();
    }

    private void EndAttempts()
    {
        lock (_attempts)
        {
            foreach (var attempt in _attempts)
            {
                attempt.End();
            }
        }
    }

    /// <param name="Token">The version of the token that was sent with the call.</param>
    private sealed record Attempt(AsyncUnaryCall<TResponse> Call, int At, int Token)
    {
        /// <summary>Why no answer is expected; it is unknown whether the server has the request.</summary>
        public ConcordUnavailableException? Gone { get; init; }

        public void End()
        {
            Call.Dispose();

            // The result is no longer needed; its error must not stay unobserved.
            Call.ResponseAsync.ContinueWith(
                static ended => ended.Exception,
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        }
    }
}
