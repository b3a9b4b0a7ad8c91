using Concord.Admission;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.Http2;
using Concord.Http.InProcess;
using Concord.Transport;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Api;

/// <summary>
/// Charges each request with its headers, body and response to the budget of its <see cref="EndpointPolicy"/>, and
/// refuses it if the client has used up its share.
/// </summary>
public sealed class AdmissionMiddleware(
    AdmissionControl admission,
    IHostApplicationLifetime lifetime,
    ILogger<AdmissionMiddleware> logger
)
{
    /// <summary>
    /// HTTP/1 reads no further request while a call is open. Its connection may then have 64 KiB of requests and
    /// a part of an answer. The limit of connections provides for only 64 KiB, so the call counts for as much again.
    /// </summary>
    private const long Http1Bytes = (64 << 10) - MemoryBudget.BytesPerCall;

    /// <summary>The memory of a parameter of the query or of a cookie, once it is parsed.</summary>
    private const long ParameterBytes = 128;

    private readonly ConnectionsLog _log = new(logger);
    private readonly FairScheduler _parsing = admission.Scheduler(WorkClass.Parsing);
    private int _openCalls;

    /// <summary>The admitted requests that have not ended, without subscriptions.</summary>
    public int OpenCalls => Volatile.Read(ref _openCalls);

    /// <summary>
    /// Charges a subscription, or the buffers of an HTTP/1 connection. It comes before all middlewares that respond.
    /// </summary>
    public Task ChargeConnectionAsync(HttpContext http, RequestDelegate next)
    {
        if (!http.Request.IsGrpc())
        {
            RetryHint.AddTo(http.Response);
        }

        if (IsSubscription(http))
        {
            return SubscribeAsync(http, next);
        }

        if (!IsHttp1(http))
        {
            return next(http);
        }

        var pool = http.Policy().Memory;
        var budget = admission.Budget(pool);
        if (TryCharge(http, budget, Http1Bytes) is null)
        {
            return RefuseAsync(http, budget);
        }

        if (pool != MemoryPool.Requests && budget.Used > budget.Limit / 4)
        {
            // A short response waits only behind many unread ones. So clients that can send no further probes on their
            // connections leave the rest of a small budget free.
            http.Response.Headers.Connection = "close";
        }

        if (http.Features.Get<ConnectionSlot>() is { Limit.IsNearlyFull: true })
        {
            // Connections that are idle between renewals would take the places that other services need for polls.
            http.Response.Headers.Connection = "close";
        }

        return next(http);
    }

    public async Task InvokeAsync(HttpContext http, RequestDelegate next)
    {
        var request = http.Request;
        var budget = admission.Budget(http.Policy().Memory);
        var headerBytes = StreamMemory.HeaderBytes(request.Headers) + ParsedBytes(request);
        var isSubscription = IsSubscription(http);
        if (TryCharge(http, budget, headerBytes, isSubscription ? 0 : MemoryBudget.BytesPerCall) is not { } memory)
        {
            await RefuseAsync(http, budget).ConfigureAwait(false);
            return;
        }

        // The content type alone must not decide: other endpoints read the body in a way that gRPC's count misses.
        var isGrpc = request.IsGrpc() && http.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is not null;
        await using var body = memory.Count(http, isGrpc, _parsing);
        http.Features.Set(memory);
        var response = CountedAnswer.Begin(http, memory, () =>
            _log.AnswerRefused(memory.Address, budget.Used, budget.Limit)
        );
        Interlocked.Add(ref _openCalls, isSubscription ? 0 : 1);
        try
        {
            await next(http).ConfigureAwait(false);
            await response.EndAsync().ConfigureAwait(false);
        }
        catch (ObjectDisposedException) when (lifetime.ApplicationStopped.IsCancellationRequested)
        {
            // The request was still queued when the server disposed of its services. Its client asks another member.
            http.Abort();
        }
        finally
        {
            Interlocked.Add(ref _openCalls, isSubscription ? 0 : -1);
        }
    }

    /// <summary>
    /// Refuses a request that was not admitted. If too many refusals already wait for this client, the request ends
    /// without a response.
    /// </summary>
    public Task RefuseAsync(HttpContext http, Func<Task> respond)
    {
        if (TryCharge(http, admission.Budget(MemoryPool.Refusals), IsHttp1(http) ? Http1Bytes : 0) is null)
        {
            http.Abort();
            return Task.CompletedTask;
        }

        return respond();
    }

    private Task SubscribeAsync(HttpContext http, RequestDelegate next)
    {
        var budget = admission.Budget(MemoryPool.Subscriptions);
        var account = budget.Open(ForwardedClient.AddressOf(http));
        http.Response.RegisterForDispose(account);
        if (http.Features.Get<ConnectionSlot>() is { IsReserve: true } slot)
        {
            http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
            _log.Refused(account.Client, slot.Limit.Most);
            return RefuseAsync(http, () => http.Policy().Errors.RefuseAsync(http, ApiError.OutOfMemory));
        }

        // Over HTTP/1, each subscription has a connection of its own.
        if (!account.TryGrow((IsHttp1(http) ? 2 : 1) * MemoryBudget.BytesPerCall))
        {
            return RefuseAsync(http, budget);
        }

        HeaderBuffer.TryShrink(http);
        return next(http);
    }

    /// <summary>The console's own streams must work when the fleet has used up its budget.</summary>
    private static bool IsSubscription(HttpContext http) =>
        http.Policy().IsSubscription && !ForwardedClient.IsWithin(http);

    private Task RefuseAsync(HttpContext http, MemoryBudget exhausted)
    {
        _log.CallRefused(ForwardedClient.AddressOf(http), exhausted.Used, exhausted.Limit);
        return RefuseAsync(http, () => http.Policy().Errors.RefuseAsync(http, ApiError.OutOfMemory));
    }

    /// <summary>
    /// The charge lasts until the handler has returned and the client has read a long response. Over HTTP/2, a short
    /// one can still wait after that. It then counts with its stream.
    /// </summary>
    private static RequestMemory? TryCharge(
        HttpContext http,
        MemoryBudget budget,
        long bytes,
        long baseBytes = MemoryBudget.BytesPerCall
    )
    {
        var memory = new RequestMemory(budget, ForwardedClient.AddressOf(http), ForwardedClient.IsWithin(http))
        {
            BaseBytes = baseBytes,
        };
        http.Response.RegisterForDispose(memory);
        return memory.TryBegin(bytes) ? memory : null;
    }

    private static bool IsHttp1(HttpContext http) => !HttpProtocol.IsHttp2(http.Request.Protocol);

    /// <summary>The memory of the query and the cookies after the call has read them.</summary>
    private static long ParsedBytes(HttpRequest request)
    {
        var query = request.QueryString.Value.AsSpan();
        var bytes = ((long)sizeof(char) * query.Length) + (ParameterBytes * query.Count('&'));
        foreach (var cookies in request.Headers.Cookie)
        {
            bytes += ParameterBytes * (1 + cookies.AsSpan().CountAny(';', ','));
        }

        return bytes;
    }
}
