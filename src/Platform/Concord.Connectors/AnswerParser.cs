using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Connectors;

/// <summary>
/// Replaces the parser for the answers of an etcd. An empty message in a list has two bytes, and its objects take forty
/// times as much. So a limit for the bytes of an answer does not protect the memory.
/// </summary>
public abstract class AnswerParser : Interceptor
{
    public sealed override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation
    )
    {
        var method = context.Method;
        var answers = Marshallers.Create(method.ResponseMarshaller.ContextualSerializer, answer =>
            Parse(method, answer)
        );
        return continuation(
            request,
            new(
                new(method.Type, method.ServiceName, method.Name, method.RequestMarshaller, answers),
                context.Host,
                context.Options
            )
        );
    }

    protected abstract TResponse Parse<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        DeserializationContext answer
    );
}
