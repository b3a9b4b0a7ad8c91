using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Http.Errors;
using Concord.Protocol.V1;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Api.Native.Configs.Rpc;

/// <summary>Errors as gRPC statuses, with all details in a trailer (<see cref="ConcordHeaders.Error"/>).</summary>
public static class RpcErrors
{
    public static RpcException Of(ConfigError error) => Make(Status(error.Code), error.Message, Messages.Error(error));

    public static RpcException Of(StoreException error)
    {
        var status = error.Failure switch
        {
            StoreFailure.TooManyRequests or StoreFailure.DiskFull or StoreFailure.NoSpace =>
                StatusCode.ResourceExhausted,
            StoreFailure.RequestTooLarge => StatusCode.InvalidArgument,
            _ => StatusCode.Unavailable,
        };
        return Make(status, error.Message, Detail(error));
    }

    public static ErrorDetail Detail(StoreException error) =>
        new()
        {
            Code = StoreErrorCode.Of(error.Failure),
            Message = error.Message,
            Remedy = StoreErrorCode.Remedy(error.Failure),
        };

    /// <summary>A parser may quote most of a document. Such a text is cut, because it travels in headers.</summary>
    public static RpcException Make(StatusCode status, string message, ErrorDetail detail)
    {
        detail.Message = Problems.Shorten(detail.Message);
        detail.Field = Problems.Shorten(detail.Field);
        detail.Remedy = Problems.Shorten(detail.Remedy);
        return new(
            new Status(status, Problems.Shorten(message)),
            new Metadata { { ConcordHeaders.Error, detail.ToByteArray() } }
        );
    }

    private static StatusCode Status(ConfigErrorCode code) =>
        code switch
        {
            ConfigErrorCode.UnknownApplication
            or ConfigErrorCode.UnknownEnvironment
            or ConfigErrorCode.UnknownConfiguration
            or ConfigErrorCode.UnknownRelease
            or ConfigErrorCode.UnknownKey => StatusCode.NotFound,
            ConfigErrorCode.Conflict or ConfigErrorCode.Contention => StatusCode.Aborted,
            ConfigErrorCode.NothingToPublish
            or ConfigErrorCode.CannotEdit
            or ConfigErrorCode.UnresolvedReference
            or ConfigErrorCode.UnknownImport => StatusCode.FailedPrecondition,
            ConfigErrorCode.Unauthenticated => StatusCode.Unauthenticated,
            ConfigErrorCode.PermissionDenied => StatusCode.PermissionDenied,
            ConfigErrorCode.Unreadable => StatusCode.Internal,
            ConfigErrorCode.NoLeader => StatusCode.Unavailable,
            _ => StatusCode.InvalidArgument,
        };
}

/// <summary>Turns refusals of the slice into gRPC statuses, for all methods except streams.</summary>
public sealed class ConfigErrorInterceptor : Interceptor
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
        catch (ConfigException e)
        {
            throw RpcErrors.Of(e.Error);
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }
}
