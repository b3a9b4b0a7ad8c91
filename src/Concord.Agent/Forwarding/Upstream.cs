using Concord.Admission;
using Concord.Agent.Cache;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

/// <summary>Passes calls on to the servers, and answers from memory while they are unreachable.</summary>
internal sealed class Upstream(
    AdmissionControl admission,
    ConcordClient client,
    AgentOptions options,
    AnswerStore store,
    AgentLog log
)
{
    /// <summary>After this time, the agent stops waiting for a fresh answer and uses the remembered one.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(5);

    private readonly FairScheduler _reading = admission.Scheduler(WorkClass.AgentRead(options.CallBytesMax));

    /// <summary>A long answer can arrive after the answer to a later read, and must not replace that one.</summary>
    private readonly ViewOrder _order = new();
    private long _reads;
    private int _isAway;

    /// <summary>
    /// How long to wait for a sign that any server is there. It is long enough to skip a frozen server. During an
    /// outage it is shorter, because each starting process has to wait for it.
    /// </summary>
    public TimeSpan ProbeTimeout => Volatile.Read(ref _isAway) == 0 ? ReadTimeout : client.Options.ConnectTimeout;

    public RequestWindow Requests { get; } = new();

    public UnreadRequests Unread { get; } = new(client.Options.TimeProvider);

    /// <summary>Fails over between the servers and retries reads.</summary>
    public CallInvoker Invoker => client.Invoker;

    /// <summary>The same, with the endpoints.</summary>
    public FailoverInvoker Servers => (FailoverInvoker)client.Invoker;

    /// <summary>Headers for each call to the servers: they name this agent.</summary>
    public Metadata Headers => new() { { ConcordHeaders.Node, options.Name } };

    /// <summary>
    /// Moves the streams to another server if theirs does not answer. The agent is the only endpoint of a process, so a
    /// starting process would mistake one failed stream for an outage of all servers.
    /// </summary>
    public Task LeaveSilentServerAsync(CancellationToken stop)
    {
        var at = Servers.Ring.CurrentIndex;
        return Servers.Pulse is { } pulse && !Servers.Ring.IsFresh(at)
            ? pulse.TakeAsync(at).WaitAsync(stop)
            : Task.CompletedTask;
    }

    /// <summary>Passes a call on.</summary>
    public async Task<TResponse> PassAsync<TResponse>(
        Func<CallOptions, AsyncUnaryCall<TResponse>> call,
        ServerCallContext context
    )
    {
        try
        {
            var answer = await call(new(Headers, Deadline(context), context.CancellationToken)).ResponseAsync;
            Back();
            return answer;
        }
        catch (ConcordException error)
        {
            throw Translate(error);
        }
    }

    /// <summary>The same for a call that waits at the servers behind the other calls of this agent.</summary>
    public async Task<TResponse> PassInTurnAsync<TResponse>(
        Func<CallOptions, AsyncUnaryCall<TResponse>> call,
        ServerCallContext context
    )
    {
        // These calls are one client, so the reads of the same connection do not wait for all of them.
        using var permit = await CallBudget.Current!.Reads.AcquireAsync("edits", context.CancellationToken);
        return await PassAsync(call, context);
    }

    /// <summary>
    /// Forwards a read and saves the answer. While the servers cannot be reached, it returns the saved answer.
    /// </summary>
    public async Task<TResponse> ReadAsync<TRequest, TResponse>(
        string kind,
        TRequest request,
        MessageParser<TResponse> parser,
        Func<CallOptions, AsyncUnaryCall<TResponse>> call,
        ServerCallContext context
    )
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        var era = store.Era;

        // The wait is part of the time limit.
        var soon = DateTime.UtcNow + ReadTimeout;
        if (await TryAcquireAsync(CallBudget.Current?.Reads, context) is not { } permits)
        {
            return await store.RecallAsync(kind, request, parser, context.CancellationToken)
                ?? throw new RpcException(
                    new Status(StatusCode.DeadlineExceeded, "The servers did not answer in time.")
                );
        }

        ConcordException outage;
        using var place = _order.Follow(store.PathOf(kind, request));
        var number = Interlocked.Increment(ref _reads);
        try
        {
            var deadline = Deadline(context) is { } asked && asked < soon ? asked : soon;
            var answer = await call(new(Headers, deadline, context.CancellationToken)).ResponseAsync;
            Back();
            store.Remember(kind, request, answer, era, isNewest: () => place.TrySave(number));
            return answer;
        }
        catch (ConcordException error) when (IsAway(error))
        {
            Away(error.Message);
            outage = error;
        }
        catch (ConcordException error)
        {
            if (error is ConcordServerException refusal && !IsTrouble(refusal))
            {
                place.TrySave(number);
            }

            Refused(kind, request, error);
            throw Translate(error);
        }
        finally
        {
            permits.Shared.Dispose();
            permits.Own?.Dispose();
        }

        // The permits are free again, so a hanging disk stops no reads when the servers are back.
        return await store.RecallAsync(kind, request, parser, context.CancellationToken) ?? throw Translate(outage);
    }

    /// <summary>
    /// Deletes the remembered answer to this request, unless the server is only temporarily unable to answer.
    /// </summary>
    public void Refused(string kind, IMessage question, ConcordException error)
    {
        if (error is not ConcordServerException refusal || IsTrouble(refusal))
        {
            return;
        }

        if (IsAboutRights(refusal))
        {
            store.Forbid(kind, question);
        }
        else
        {
            store.Forget(kind, question);
        }
    }

    /// <summary>
    /// Ends a stream that the servers refuse because it was opened before access control was switched on, or with a
    /// token that has expired. The process opens it again, and then the agent signs in.
    /// </summary>
    /// <param name="token">The version that the stream was opened with.</param>
    /// <exception cref="RpcException">The stream has to be opened again.</exception>
    public void RequireToken(ErrorDetail? refusal, int token)
    {
        if (refusal?.Code == CallErrors.Unauthenticated && (Servers.Tokens is not null || Servers.HasCertificate))
        {
            Servers.Tokens?.Invalidate(token);
            throw SignInAgain();
        }
    }

    /// <summary>
    /// Translates the end of a stream to the servers for the process. An expired token of the agent does not concern
    /// the process: it only has to open the stream again.
    /// </summary>
    public RpcException TranslateEnd(ConcordException error) =>
        error is ConcordServerException refusal && NeedsNewStream(refusal) ? SignInAgain()
        : LongAnswers.IsTooLong(error) ? CallBudget.NoRoom()
        : Translate(error);

    /// <summary>The servers cannot be reached, or have no leader. A refusal does not count.</summary>
    public static bool IsAway(ConcordException error) =>
        error is ConcordUnavailableException or ConcordServerException { Status: StatusCode.Unavailable };

    public void Away(string problem)
    {
        if (Interlocked.Exchange(ref _isAway, 1) == 0)
        {
            log.ServersAway(problem);
        }
    }

    public void Back()
    {
        if (Interlocked.Exchange(ref _isAway, 0) == 1)
        {
            log.ServersBack();
        }
    }

    /// <summary>The error as the process would have got it from the server.</summary>
    public static RpcException Translate(ConcordException error) =>
        IsOutdated(error) ? SignInAgain()
        : error.InnerException is RpcException { Status.DebugException: null } answered
        && error is ConcordServerException
            ? new(new Status(answered.StatusCode, answered.Status.Detail), answered.Trailers)
        : new(
            new Status(
                error is ConcordUnavailableException { TimedOut: true }
                    ? StatusCode.DeadlineExceeded
                    : StatusCode.Unavailable,
                error.Message
            )
        );

    private async Task<(Permit? Own, Permit Shared)?> TryAcquireAsync(
        FairScheduler? ofConnection,
        ServerCallContext context
    )
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        timeLimit.CancelAfter(ReadTimeout);
        try
        {
            var own = ofConnection is null ? null : await ofConnection.AcquireAsync(context.Peer, timeLimit.Token);
            try
            {
                return (own, await _reading.AcquireAsync(context.Peer, timeLimit.Token));
            }
            catch (OperationCanceledException)
            {
                own?.Dispose();
                throw;
            }
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>
    /// Whether a new stream may be accepted. This causes no endless loop if the certificate names no user, because the
    /// servers refuse the new stream with another status.
    /// </summary>
    private bool NeedsNewStream(ConcordServerException refusal) =>
        Servers.Tokens is not null
            ? refusal.IsTokenRefusal
            : Servers.HasCertificate && refusal.Status == StatusCode.Unauthenticated;

    private static RpcException SignInAgain() =>
        new(new Status(StatusCode.Unavailable, "The agent has to sign in again."));

    /// <summary>
    /// A server is overloaded, cannot read what is stored, or finds that a release has made the view too large. That
    /// says nothing about its earlier answer.
    /// </summary>
    private static bool IsTrouble(ConcordServerException refusal) =>
        refusal.IsTransient
        || IsOutdated(refusal)
        || LongAnswers.IsTooLong(refusal)
        || refusal.Status is StatusCode.Internal or StatusCode.Unknown or StatusCode.DataLoss
        || refusal.Code is "unreadable" or "too_large";

    /// <summary>
    /// Each change of a user or role outdates all JWTs. The client then signs in and repeats the call once. Another
    /// change can outdate the new token too, although the agent has lost no right.
    /// </summary>
    private static bool IsOutdated(ConcordException error) =>
        error is ConcordServerException refusal
        && refusal.Detail.Message.EndsWith(TokenSource.Outdated, StringComparison.Ordinal);

    public static bool IsAboutRights(ConcordServerException refusal) =>
        !IsOutdated(refusal)
        && (
            refusal.Status is StatusCode.PermissionDenied or StatusCode.Unauthenticated
            || refusal.Code is "permission_denied" or CallErrors.Unauthenticated
            || TokenSource.IsRefusal(refusal.Message)
            || refusal.Message.Contains("etcdserver: authentication failed", StringComparison.Ordinal)
        );

    private static DateTime? Deadline(ServerCallContext context) =>
        context.Deadline < DateTime.MaxValue ? context.Deadline : null;
}
