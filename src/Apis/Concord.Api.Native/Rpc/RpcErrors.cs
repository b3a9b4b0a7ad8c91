using Concord.Api.Errors;
using Concord.Configuration.Delivery;
using Concord.Documents.Model;
using Concord.Kernel;
using Concord.Protocol.V1;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Native.Rpc;

/// <summary>Errors as gRPC statuses, with all details in a trailer (<see cref="ConcordHeaders.Error"/>).</summary>
public static class RpcErrors
{
    public static RpcException Of(StoreException error) => Of(ApiError.Of(error));

    /// <summary>A parser may quote most of a document. Such a text is cut, because it travels in headers.</summary>
    public static RpcException Of(RequestError error)
    {
        var detail = Detail(error);
        detail.Message = Problems.Shorten(detail.Message);
        detail.Field = Problems.Shorten(detail.Field);
        detail.Remedy = Problems.Shorten(detail.Remedy);
        var trailers = new Metadata { { ConcordHeaders.Error, detail.ToByteArray() } };
        if (error.Kind == ErrorKind.Overloaded)
        {
            trailers.Add(RetryHint.GrpcTrailer, RetryHint.Milliseconds);
        }

        return new(new Status(ErrorStatus.Of(error.Kind).Grpc, detail.Message), trailers);
    }

    public static ErrorDetail Detail(RequestError error) =>
        error is ConfigError detailed
            ? Messages.Error(detailed)
            : new()
            {
                Code = error.Word,
                Message = error.Message,
                Field = error.Field,
                Remedy = error.Remedy,
            };
}
