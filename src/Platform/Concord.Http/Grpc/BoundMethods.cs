using System.Buffers;
using System.Reflection;
using Concord.Admission;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;

namespace Concord.Http.Grpc;

/// <summary>
/// Counts the present request of a call. It is no longer in the pipe, and it may have been compressed.
/// </summary>
/// <exception cref="RpcException">There is no room for it.</exception>
public delegate void RequestCounter(HttpContext http, int bytes);

/// <summary>
/// Binds the methods of a generated service, in the same way as the framework. There is one difference: for a request
/// that cannot be read, it answers "internal", as etcd does. The framework would report a fault of this program and log
/// a stack trace.
/// </summary>
public sealed class BoundMethods<TService>(RequestCounter count) : IServiceMethodProvider<TService>
    where TService : class
{
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<TService> context)
    {
        // The generator sets this attribute on the base class of the service.
        var bind = GeneratedBases()
            .Select(type => type.GetCustomAttribute<BindServiceMethodAttribute>())
            .FirstOrDefault(static bind => bind is not null)
            ?? throw new InvalidOperationException($"{typeof(TService).Name} derives from no generated service.");
        var method = bind
            .BindType.GetMethods(BindingFlags.Public | BindingFlags.Static)
            .Single(method =>
                method.Name == bind.BindMethodName
                && method.GetParameters() is [{ ParameterType: var first }, _]
                && first == typeof(ServiceBinderBase)
            );
        method.Invoke(null, [new Binder(context, count), null]);
    }

    private static IEnumerable<Type> GeneratedBases()
    {
        for (var type = typeof(TService).BaseType; type is not null; type = type.BaseType)
        {
            yield return type;
        }
    }

    /// <summary>Counts each request of a stream with its real size, until the next one arrives.</summary>
    public sealed class CountedRequests<TRequest>(
        IAsyncStreamReader<TRequest> input,
        Action<TRequest> count,
        TimeProvider time,
        CancellationToken ended
    ) : IAsyncStreamReader<TRequest>
        where TRequest : class
    {
        private static readonly TimeSpan CancellationMax = TimeSpan.FromSeconds(1);

        private readonly ThreadTurn _turn = new(time);

        public TRequest Current => input.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            bool hasWaited;
            try
            {
                var next = input.MoveNext(cancellationToken);
                hasWaited = !next.IsCompleted;
                if (!await next.ConfigureAwait(false))
                {
                    return false;
                }
            }
            catch (IOException error) when (error is not BadHttpRequestException)
            {
                // Kestrel reports a reset here before it cancels the call. Without the cancellation, the service would
                // take the error for a failure of the server.
                await Task.Delay(CancellationMax, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw;
            }
            catch (InvalidOperationException) when (ended.IsCancellationRequested)
            {
                // The client has left between two reads. That is not a failure of the server either.
                throw new OperationCanceledException(ended);
            }

            count(input.Current);
            if (hasWaited)
            {
                _turn.Begin();
            }

            await _turn.GiveWayAsync().ConfigureAwait(false);
            return true;
        }
    }

    private sealed class NoBytes : DeserializationContext
    {
        public override int PayloadLength => 0;

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => ReadOnlySequence<byte>.Empty;
    }

    private sealed class Binder(ServiceMethodProviderContext<TService> context, RequestCounter count)
        : ServiceBinderBase
    {
        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            UnaryServerMethod<TRequest, TResponse>? handler
        )
        {
            var (implementation, metadata) = Find(method.Name, typeof(TRequest), typeof(ServerCallContext));
            var run = implementation.CreateDelegate<global::Grpc.AspNetCore.Server.Model.UnaryServerMethod<
                TService,
                TRequest,
                TResponse
            >>();
            context.AddUnaryMethod(Guard(method), metadata, (service, request, call) =>
                run(service, Counted(request, call), call)
            );
        }

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            ServerStreamingServerMethod<TRequest, TResponse>? handler
        )
        {
            var (implementation, metadata) = Find(
                method.Name,
                typeof(TRequest),
                typeof(IServerStreamWriter<TResponse>),
                typeof(ServerCallContext)
            );
            var run = implementation.CreateDelegate<global::Grpc.AspNetCore.Server.Model.ServerStreamingServerMethod<
                TService,
                TRequest,
                TResponse
            >>();
            context.AddServerStreamingMethod(Guard(method), metadata, (service, request, output, call) =>
                run(service, Counted(request, call), output, call)
            );
        }

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            ClientStreamingServerMethod<TRequest, TResponse>? handler
        )
        {
            var (implementation, metadata) = Find(
                method.Name,
                typeof(IAsyncStreamReader<TRequest>),
                typeof(ServerCallContext)
            );
            var run = implementation.CreateDelegate<global::Grpc.AspNetCore.Server.Model.ClientStreamingServerMethod<
                TService,
                TRequest,
                TResponse
            >>();
            context.AddClientStreamingMethod(Guard(method), metadata, (service, input, call) =>
                run(service, CountedStream(input, call), call)
            );
        }

        public override void AddMethod<TRequest, TResponse>(
            Method<TRequest, TResponse> method,
            DuplexStreamingServerMethod<TRequest, TResponse>? handler
        )
        {
            var (implementation, metadata) = Find(
                method.Name,
                typeof(IAsyncStreamReader<TRequest>),
                typeof(IServerStreamWriter<TResponse>),
                typeof(ServerCallContext)
            );
            var run = implementation.CreateDelegate<global::Grpc.AspNetCore.Server.Model.DuplexStreamingServerMethod<
                TService,
                TRequest,
                TResponse
            >>();
            context.AddDuplexStreamingMethod(Guard(method), metadata, (service, input, output, call) =>
                run(service, CountedStream(input, call), output, call)
            );
        }

        private CountedRequests<TRequest> CountedStream<TRequest>(
            IAsyncStreamReader<TRequest> input,
            ServerCallContext call
        )
            where TRequest : class =>
            new(input, request => Counted(request, call), TimeProvider.System, call.CancellationToken);

        private TRequest Counted<TRequest>(TRequest request, ServerCallContext call)
            where TRequest : class
        {
            count(call.GetHttpContext(), MessageFields.BytesOf((IMessage)request));
            return request;
        }

        private static (MethodInfo Implementation, IList<object> Metadata) Find(string name, params Type[] parameters)
        {
            var implementation = typeof(TService).GetMethod(
                name,
                BindingFlags.Public | BindingFlags.Instance,
                parameters
            )
                ?? throw new InvalidOperationException(
                    $"{typeof(TService).Name} has no method {name} with the parameters of its service."
                );
            return (
                implementation,
                [
                    .. typeof(TService).GetCustomAttributes(inherit: true),
                    .. implementation.GetCustomAttributes(inherit: true),
                    new HttpMethodMetadata(["POST"], acceptCorsPreflight: true),
                ]
            );
        }

        private static Method<TRequest, TResponse> Guard<TRequest, TResponse>(Method<TRequest, TResponse> method)
            where TRequest : class
            where TResponse : class
        {
            var read = method.RequestMarshaller.ContextualDeserializer;
            IMessage? empty = null;
            MessageParser? parser = null;
            var marshaller = new Marshaller<TRequest>(method.RequestMarshaller.ContextualSerializer, bytes =>
            {
                empty ??= (IMessage)read(new NoBytes());
                if (MessageFields.Exceed(bytes.PayloadAsReadOnlySequence(), empty, MessageFields.Most))
                {
                    throw new RpcException(
                        new(
                            StatusCode.ResourceExhausted,
                            $"the request has more than {MessageFields.Most} fields; send it in parts"
                        )
                    );
                }

                try
                {
                    parser ??= MessageFields.ParserOfKnown(empty);
                    return (TRequest)MessageFields.Parse(parser, bytes.PayloadAsReadOnlySequence());
                }
                catch (InvalidProtocolBufferException error)
                {
                    throw new RpcException(
                        new Status(StatusCode.Internal, $"grpc: error unmarshalling request: {error.Message}")
                    );
                }
            });
            return new(method.Type, method.ServiceName, method.Name, marshaller, method.ResponseMarshaller);
        }
    }
}
