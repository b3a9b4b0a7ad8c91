using Concord.Server.Calls;
using Concord.Server.Http.Grpc;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Server.WebConsole;

/// <summary>
/// Counts the long answers that a page gets from the API. The page keeps them while it waits for its other calls and
/// for its client.
/// </summary>
internal sealed class PageMemory(HttpContext http) : Interceptor
{
    /// <summary>The objects of a message take about this many times its size.</summary>
    private const int Copies = 6;

    private readonly CallReservation? _share = http.Features.Get<CallReservation>();

    /// <summary>A form may have been carried out already, so its page must not say that nothing was saved.</summary>
    private readonly StatusCode _refusal = HttpMethods.IsGet(http.Request.Method)
        ? StatusCode.ResourceExhausted
        : StatusCode.Unavailable;

    private long _held;

    public static PageMemory Of(HttpContext http)
    {
        var memory = http.Features.Get<PageMemory>() ?? new(http);
        http.Features.Set(memory);
        return memory;
    }

    /// <exception cref="RpcException">There is no room for so many more bytes.</exception>
    public void Count(long bytes)
    {
        if (_share?.TryHoldList(Interlocked.Add(ref _held, bytes)) == false)
        {
            // The page may continue without this part.
            Interlocked.Add(ref _held, -bytes);
            throw new RpcException(new(_refusal, CallGate.Message + " Try again after a pause."));
        }
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation
    )
    {
        var call = continuation(request, context);
        return new(
            CountAsync(call.ResponseAsync),
            call.ResponseHeadersAsync,
            call.GetStatus,
            call.GetTrailers,
            call.Dispose
        );
    }

    private async Task<TResponse> CountAsync<TResponse>(Task<TResponse> answering)
    {
        var answer = await answering;
        if ((answer as IMessage)?.CalculateSize() is > LeanCall.SmallBytes and int bytes)
        {
            Count((long)Copies * bytes);
        }

        return answer;
    }
}
