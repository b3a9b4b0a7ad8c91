using Grpc.Core;

namespace Concord.Client.Connection;

/// <summary>Runs before each attempt of a unary write, with the endpoint that would get it.</summary>
internal interface IWriteCheck
{
    /// <exception cref="ConcordException">The write must not be sent.</exception>
    /// <exception cref="RpcException">The endpoint cannot be reached.</exception>
    Task CheckAsync(Uri endpoint, CallInvoker invoker, IMethod method, object request, CallOptions call);
}
