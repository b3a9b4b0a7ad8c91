using System.Threading.Channels;
using Concord.Client;
using Concord.Client.Connection;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Client;

/// <summary>
/// A server without a network: each request is answered by the test's function, with any number of answers.
/// </summary>
internal sealed class MemoryEndpoint(Func<object, IEnumerable<object>> answer) : CallInvoker
{
    public static FailoverInvoker Invoker(ConcordClientOptions options, Func<object, IEnumerable<object>> answer)
    {
        var endpoint = new MemoryEndpoint(answer);
        return new(new EndpointRing(options), _ => endpoint, tokens: null, pulse: null, options, NullLogger.Instance);
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) =>
        new(
            Task.FromResult((TResponse)answer(request).Single()),
            Task.FromResult(new Metadata()),
            () => Status.DefaultSuccess,
            () => [],
            () => { }
        );

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    )
    {
        var stream = new Stream<TRequest, TResponse>(answer);
        return new(stream, stream, Task.FromResult(new Metadata()), () => Status.DefaultSuccess, () => [], () => { });
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) => throw new NotSupportedException();

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options,
        TRequest request
    ) => throw new NotSupportedException();

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        string? host,
        CallOptions options
    ) => throw new NotSupportedException();

    private sealed class Stream<TRequest, TResponse>(Func<object, IEnumerable<object>> answer)
        : IClientStreamWriter<TRequest>,
            IAsyncStreamReader<TResponse>
    {
        private readonly Channel<TResponse> _answers = Channel.CreateUnbounded<TResponse>();

        public WriteOptions? WriteOptions { get; set; }

        public TResponse Current { get; private set; } = default!;

        public Task WriteAsync(TRequest message, CancellationToken cancellationToken) => WriteAsync(message);

        public Task WriteAsync(TRequest message)
        {
            foreach (var one in answer(message!))
            {
                _ = one is RpcException end
                    ? _answers.Writer.TryComplete(end)
                    : _answers.Writer.TryWrite((TResponse)one);
            }

            return Task.CompletedTask;
        }

        public Task CompleteAsync()
        {
            _answers.Writer.TryComplete();
            return Task.CompletedTask;
        }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await _answers.Reader.WaitToReadAsync(cancellationToken))
            {
                return false;
            }

            Current = await _answers.Reader.ReadAsync(cancellationToken);
            return true;
        }
    }
}
