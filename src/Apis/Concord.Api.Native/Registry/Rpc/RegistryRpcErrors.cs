using Concord.Api.Native.Configs.Rpc;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Store;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>
/// Returns errors over gRPC: a status, and all details in the same trailer as errors of configurations.
/// </summary>
public static class RegistryRpcErrors
{
    public static RpcException Of(RegistryError error) =>
        RpcErrors.Make(StatusOf(error.Code), error.Message, RegistryMessages.Error(error));

    private static StatusCode StatusOf(RegistryErrorCode code) =>
        code switch
        {
            RegistryErrorCode.UnknownService or RegistryErrorCode.UnknownInstance => StatusCode.NotFound,
            RegistryErrorCode.Contention => StatusCode.Aborted,
            RegistryErrorCode.Superseded or RegistryErrorCode.Expired => StatusCode.FailedPrecondition,
            RegistryErrorCode.TooMany => StatusCode.ResourceExhausted,
            RegistryErrorCode.Unauthenticated => StatusCode.Unauthenticated,
            RegistryErrorCode.PermissionDenied => StatusCode.PermissionDenied,
            _ => StatusCode.InvalidArgument,
        };
}

/// <summary>Turns a refused request into a gRPC status, for all methods with a single answer.</summary>
public sealed class RegistryErrorInterceptor : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    )
    {
        try
        {
            return await continuation(request, context);
        }
        catch (RegistryException e)
        {
            throw RegistryRpcErrors.Of(e.Error);
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }
}
