using System.Diagnostics;
using Concord.Kernel;
using Grpc.Core;

namespace Concord.Api.Errors;

/// <summary>The status of an error over HTTP and over gRPC.</summary>
public readonly record struct ErrorStatus(int Http, StatusCode Grpc)
{
    public static ErrorStatus Of(ErrorKind kind) =>
        kind switch
        {
            ErrorKind.Invalid => new(StatusCodes.Status400BadRequest, StatusCode.InvalidArgument),
            ErrorKind.TooLarge => new(StatusCodes.Status413PayloadTooLarge, StatusCode.InvalidArgument),
            ErrorKind.NotFound => new(StatusCodes.Status404NotFound, StatusCode.NotFound),
            ErrorKind.Conflict => new(StatusCodes.Status409Conflict, StatusCode.Aborted),
            ErrorKind.WrongState => new(StatusCodes.Status409Conflict, StatusCode.FailedPrecondition),
            ErrorKind.Unprocessable => new(StatusCodes.Status422UnprocessableEntity, StatusCode.FailedPrecondition),
            ErrorKind.LimitReached => new(StatusCodes.Status422UnprocessableEntity, StatusCode.ResourceExhausted),
            ErrorKind.Unauthenticated => new(StatusCodes.Status401Unauthorized, StatusCode.Unauthenticated),
            ErrorKind.PermissionDenied => new(StatusCodes.Status403Forbidden, StatusCode.PermissionDenied),
            ErrorKind.Overloaded => new(StatusCodes.Status429TooManyRequests, StatusCode.ResourceExhausted),
            ErrorKind.NoSpace => new(StatusCodes.Status507InsufficientStorage, StatusCode.ResourceExhausted),
            ErrorKind.Unavailable => new(StatusCodes.Status503ServiceUnavailable, StatusCode.Unavailable),
            ErrorKind.Internal => new(StatusCodes.Status500InternalServerError, StatusCode.Internal),
            _ => throw new UnreachableException(),
        };
}
