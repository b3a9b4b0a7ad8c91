using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Agent.Forwarding;

/// <summary>Counts a long answer for its call until the process has read it.</summary>
internal sealed class CountedAnswers : Interceptor
{
    /// <summary>The share of a call includes a shorter answer. So a heartbeat never ends a stream.</summary>
    private const int ShortBytes = 16 << 10;

    /// <summary>The parsed message, and its bytes in a buffer that may be twice as large as they are.</summary>
    private const long Copies = 4;

    /// <summary>The names of the methods that change nothing begin with these.</summary>
    private static readonly string[] Reads = ["/Get", "/List", "/Explain", "/Diff", "/Search"];

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    )
    {
        var answer = await continuation(request, context);

        // Only the buffer of a single answer waits for the process.
        if (CallRoom.Of(context).TryHoldAnswer(BytesOf(answer) / 2))
        {
            return answer;
        }

        if (!Array.Exists(Reads, read => context.Method.Contains(read, StringComparison.Ordinal)))
        {
            // A refusal would say that the write has not taken effect.
            context.GetHttpContext().Abort();
        }

        throw CallRoom.NoRoom();
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) => continuation(request, new Writer<TResponse>(responseStream, CallRoom.Of(context)), context);

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    ) => continuation(requestStream, new Writer<TResponse>(responseStream, CallRoom.Of(context)), context);

    private static long BytesOf(object answer) =>
        ((IMessage)answer).CalculateSize() is > ShortBytes and var size ? Copies * size : 0;

    private sealed class Writer<T>(IServerStreamWriter<T> inner, CallRoom.Call room) : IServerStreamWriter<T>
        where T : class
    {
        public WriteOptions? WriteOptions
        {
            get => inner.WriteOptions;
            set => inner.WriteOptions = value;
        }

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            if (!room.TryHoldAnswer(BytesOf(message)))
            {
                throw CallRoom.NoRoom();
            }

            try
            {
                await inner.WriteAsync(message, cancellationToken);
            }
            finally
            {
                room.TryHoldAnswer(0);
            }
        }
    }
}
