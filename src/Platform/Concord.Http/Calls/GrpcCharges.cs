using Concord.Http.Grpc;
using Grpc.Core;

namespace Concord.Http.Calls;

/// <summary>Charges memory to a gRPC request, and refuses the request with etcd's status if it does not fit.</summary>
public static class GrpcCharges
{
    /// <summary>Clients of etcd recognise the error by this text.</summary>
    private const string RefusalText = "etcdserver: too many requests";

    public static RpcException Refusal() => new(new(StatusCode.ResourceExhausted, RefusalText), RefusalText);

    /// <inheritdoc cref="RequestCounter"/>
    public static void ChargeMessage(HttpContext http, int bytes)
    {
        if (http.Features.Get<RequestMemory>()?.TryHoldParsed(bytes) == false)
        {
            throw Refusal();
        }
    }

    /// <summary>Counts what a call keeps besides its messages, until it ends.</summary>
    /// <exception cref="RpcException">It does not fit.</exception>
    public static void Retain(HttpContext http, long bytes)
    {
        if (bytes > LeanCall.SmallBytes && http.Features.Get<RequestMemory>()?.TryHoldList(bytes) == false)
        {
            throw Refusal();
        }
    }
}
