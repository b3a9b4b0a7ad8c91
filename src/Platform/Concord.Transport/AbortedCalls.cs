using Microsoft.AspNetCore.Connections;

namespace Concord.Transport;

/// <summary>
/// Calls whose client has reset its stream or closed its connection. The gRPC library logs them as failures if a read
/// throws before the call's token is cancelled. It reads a unary request itself, so no interceptor can prevent that.
/// </summary>
internal static class AbortedCalls
{
    /// <summary>Only their texts tell some of these exceptions from a failed disk or a bug.</summary>
    public static bool IsReport(string category, Exception? error) =>
        category == "Grpc.AspNetCore.Server.ServerCallHandler"
        && error switch
        {
            ConnectionAbortedException or ConnectionResetException => true,
            OperationCanceledException { InnerException: ConnectionAbortedException } => true,
            IOException { Message: "The client reset the request stream." or "The request stream was aborted." } =>
                true,
            InvalidOperationException => error.Message.EndsWith("the request is complete.", StringComparison.Ordinal),
            _ => false,
        };
}
