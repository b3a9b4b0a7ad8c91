using Concord.Admission;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Api.Native.Rpc;

/// <summary>
/// Does for a gRPC method what the middleware cannot, because the framework is in between: it passes on the deadline,
/// turns errors into statuses, and charges the response before it is encoded.
/// </summary>
internal sealed class NativeInterceptor : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    )
    {
        context.Context().Cancellation = context.CancellationToken;
        try
        {
            var response = await continuation(request, context);
            Charge(context.GetHttpContext(), (IMessage)response);
            return response;
        }
        catch (Exception e) when (ApiError.In(e) is { } error)
        {
            throw RpcErrors.Of(error.For(context.GetHttpContext()));
        }
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) => StreamAsync(context, () => continuation(request, responseStream, context));

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    ) => StreamAsync(context, () => continuation(requestStream, responseStream, context));

    private static async Task StreamAsync(ServerCallContext call, Func<Task> handler)
    {
        call.Context().Cancellation = call.CancellationToken;
        try
        {
            await handler();
        }
        catch (Exception e) when (ApiError.In(e) is { } error)
        {
            throw RpcErrors.Of(error.For(call.GetHttpContext()));
        }
    }

    /// <summary>A write is charged only at its flush, because a refusal would say that it was not applied.</summary>
    internal static void Charge(HttpContext http, IMessage response)
    {
        if (
            http.Policy().IsReadOnly
            && http.Features.Get<RequestMemory>() is { } memory
            && !memory.TryHoldAnswer(LeanCall.PrefixBytes + response.CalculateSize())
        )
        {
            // The client's next request may need the memory of the list before this one has ended.
            memory.Retained.TryResize(0);
            throw StoreException.Overloaded($"{MemoryBudget.ExhaustedMessage} A shorter list needs less.");
        }
    }
}
