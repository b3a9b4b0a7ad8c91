using System.Net.Sockets;
using Concord.Client.Balancing;
using Yarp.ReverseProxy.Forwarder;

namespace Concord.Gateway.Proxying;

/// <summary>The attempts of one request. Several parts of the proxy use this object.</summary>
internal sealed class Attempt(RequestReplay replay, RetryBudget budget, int retries)
{
    /// <summary>
    /// Guards the end of the wait. An answer that has begun continues, whatever happens to the instance.
    /// </summary>
    private readonly Lock _gate = new();
    private CancellationTokenSource? _waiting;

    /// <summary>
    /// The instance has answered. The user may decide how long the answer lasts, as with event streams.
    /// </summary>
    public bool HasAnswered { get; private set; }

    /// <summary>The user chooses the name that the certificate of the instance must fit.</summary>
    public bool PreservesHost { get; init; }

    public int Retries { get; private set; }

    /// <summary>
    /// Protects the connection of the present attempt. A new value ends the former protection. The proxy makes two
    /// requests in one attempt if an instance has no WebSockets over HTTP/2.
    /// </summary>
    public IDisposable? Connection
    {
        get;
        set
        {
            field?.Dispose();
            field = value;
        }
    }

    /// <summary>The instance has not answered, and is not expected to.</summary>
    public bool IsGivenUp { get; private set; }

    /// <summary>The last answer is dropped, and another instance is asked.</summary>
    public bool IsAnswerDropped { get; private set; }

    /// <summary>
    /// Waits for an instance's answer. If the request may be repeated, the wait ends when the instance is given up.
    /// </summary>
    /// <param name="givenUp">This token is cancelled when the instance is given up.</param>
    public async Task WaitAsync(HttpContext context, RequestDelegate next, CancellationToken givenUp)
    {
        (IsGivenUp, HasAnswered) = (false, false);
        if (retries == 0 || !replay.IsIdempotent)
        {
            await next(context).ConfigureAwait(false);
            return;
        }

        var user = context.RequestAborted;
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(user);
        _waiting = waiting;
        context.RequestAborted = waiting.Token;
        try
        {
            using (givenUp.UnsafeRegister(static attempt => ((Attempt)attempt!).GiveUp(), this))
            {
                await next(context).ConfigureAwait(false);
            }
        }
        finally
        {
            EndWait();
            context.RequestAborted = user;
        }
    }

    /// <summary>The headers of an answer have arrived.</summary>
    public void Answers()
    {
        HasAnswered = true;
        EndWait();
    }

    /// <summary>
    /// A request that cannot be repeated keeps waiting, because the instance may still answer. The retry budget does
    /// not apply here. It protects a failing service, but in this case other instances work.
    /// </summary>
    private void GiveUp()
    {
        lock (_gate)
        {
            if (_waiting is not { } waiting || Retries >= retries || !replay.IsWhole)
            {
                return;
            }

            IsGivenUp = true;
            Retries++;
            waiting.Cancel();
        }
    }

    /// <summary>Called when the headers of an answer have arrived and nothing was passed on yet.</summary>
    /// <param name="version">With HTTP/2, the proxy may still read the body after the answer.</param>
    public bool TryDrop(int status, Version version)
    {
        var isWhole = version.Major < 2 ? replay.IsWhole : replay.StaysWhole;
        IsAnswerDropped = IsElsewhereBetter(status) && replay.IsIdempotent && isWhole && TryTake();
        return IsAnswerDropped;
    }

    /// <summary>Called after an attempt. True if another one should follow. The response is reset then.</summary>
    public bool TryAgain(HttpContext context, IForwarderErrorFeature? error)
    {
        if (context.Response.HasStarted || context.RequestAborted.IsCancellationRequested)
        {
            return false;
        }

        if (IsAnswerDropped)
        {
            IsAnswerDropped = false;
            Reset(context);
            return true;
        }

        if (IsGivenUp)
        {
            Reset(context);
            if (!replay.IsWhole)
            {
                // The proxy has begun to read the body just before the cancellation.
                context.Response.StatusCode = StatusCodes.Status502BadGateway;
                return false;
            }

            return true;
        }

        // Without an error there is an answer. Errors of the client would be the same at another instance. After an
        // idle timeout the instance may still be working. Asking another one would only double the work.
        if (
            error is null
            || !replay.IsWhole
            || IsClients(error.Error)
            || !(WasNothingSent(error) || (replay.IsIdempotent && error.Error != ForwarderError.RequestTimedOut))
            || !TryTake()
        )
        {
            return false;
        }

        Reset(context);
        return true;
    }

    /// <summary>The attempt has ended while the instance still waited for the user's body.</summary>
    public bool IsUsersFault(CallOutcome outcome, IForwarderErrorFeature? error) =>
        replay.WaitsForUser && (outcome == CallOutcome.Abandoned || error?.Error == ForwarderError.RequestTimedOut);

    /// <summary>The outcome that counts for the instance.</summary>
    public CallOutcome OutcomeOf(HttpContext context, IForwarderErrorFeature? error) =>
        error switch
        {
            _ when IsGivenUp => CallOutcome.Failure,

            // The proxy itself has refused the request, such as a WebSocket without a key.
            null when !HasAnswered => CallOutcome.Abandoned,
            null => OutcomeOf(context.Response.StatusCode),
            // An instance may stop an upload when it has answered, for example with status 401 or 413.
            { Error: ForwarderError.RequestBodyDestination } when HasAnswered => OutcomeOf(context.Response.StatusCode),
            _ when IsClients(error.Error) || context.RequestAborted.IsCancellationRequested => HasAnswered
                ? OutcomeOf(context.Response.StatusCode)
                : CallOutcome.Abandoned,

            // A connection that ends without an answer does not count here, because one user's request can cause that.
            _ when WasNothingSent(error) && !MayBeWrongName(error) => CallOutcome.ConnectionFailure,
            _ => CallOutcome.Failure,
        };

    /// <summary>
    /// There was no connection, so the instance has not seen the request. A connect timeout is a cancellation with an
    /// inner <see cref="TimeoutException"/>. If the request itself was cancelled or idle for too long, there is no
    /// inner exception.
    /// </summary>
    internal static bool WasNothingSent(IForwarderErrorFeature error) =>
        error.Exception
            is HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError
                        or HttpRequestError.NameResolutionError
                        or HttpRequestError.SecureConnectionError
                }
                or OperationCanceledException { InnerException: TimeoutException };

    /// <summary>
    /// Statuses after which another instance may succeed. After a 500 the request may have had an effect, and the
    /// result would probably be the same elsewhere.
    /// </summary>
    private static bool IsElsewhereBetter(int status) =>
        status
            is StatusCodes.Status502BadGateway
                or StatusCodes.Status503ServiceUnavailable
                or StatusCodes.Status504GatewayTimeout;

    private static CallOutcome OutcomeOf(int status) => status >= 500 ? CallOutcome.Failure : CallOutcome.Success;

    private static bool IsClients(ForwarderError error) =>
        error
            is ForwarderError.RequestCanceled
                or ForwarderError.RequestBodyCanceled
                or ForwarderError.RequestBodyClient
                or ForwarderError.ResponseBodyCanceled
                or ForwarderError.ResponseBodyClient
                or ForwarderError.RequestCreation
                or ForwarderError.UpgradeRequestCanceled
                or ForwarderError.UpgradeRequestClient
                or ForwarderError.UpgradeResponseCanceled
                or ForwarderError.UpgradeResponseClient
                or ForwarderError.UpgradeActivityTimeout;

    /// <summary>
    /// A wrong name fails the handshake, and the requests that have waited for it. The instance must not count as
    /// unreachable then, because it would stay ejected while the others are dead.
    /// </summary>
    private bool MayBeWrongName(IForwarderErrorFeature error) =>
        PreservesHost && error.Exception?.InnerException is not (SocketException or TimeoutException);

    private void EndWait()
    {
        lock (_gate)
        {
            _waiting = null;
        }
    }

    private bool TryTake()
    {
        if (Retries >= retries || !budget.TryWithdraw())
        {
            return false;
        }

        Retries++;
        return true;
    }

    private void Reset(HttpContext context)
    {
        context.Response.Clear();
        context.Features.Set<IForwarderErrorFeature>(null);
        replay.Rewind();
    }
}
