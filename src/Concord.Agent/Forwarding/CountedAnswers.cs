using Concord.Protocol.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Concord.Agent.Forwarding;

/// <summary>Counts a long answer for its call until the process has read it.</summary>
internal sealed class CountedAnswers : Interceptor
{
    /// <summary>The share of a call includes a shorter answer. So a heartbeat needs no room.</summary>
    private const int ShortBytes = 16 << 10;

    /// <summary>The parsed message, and its bytes in a buffer that may be twice as large as they are.</summary>
    internal const long Copies = 4;

    /// <summary>Kestrel keeps the bytes of a message for its stream, and again for the socket.</summary>
    private const long UnsentCopies = 2;

    /// <summary>The names of the methods that change nothing begin with these.</summary>
    private static readonly string[] Reads = ["/Get", "/List", "/Explain", "/Diff", "/Search"];

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    )
    {
        var room = CallBudget.Of(context);
        var answer = await continuation(request, context);

        // Only the buffer of a single answer waits for the process.
        if (room.TryHoldAnswer(BytesOf(answer) / 2))
        {
            return answer;
        }

        // For a write, a refusal would say that it has not taken effect.
        var isRead = Array.Exists(Reads, read => context.Method.Contains(read, StringComparison.Ordinal));
        throw isRead ? CallBudget.NoRoom() : room.Reset();
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        continuation(request, new Writer<TResponse>(responseStream, CallBudget.Of(context), hasWindow: false), context);

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        continuation(
            requestStream,
            new Writer<TResponse>(responseStream, CallBudget.Of(context), hasWindow: true),
            context
        );

    private static long BytesOf(object answer) =>
        ((IMessage)answer).CalculateSize() is > ShortBytes and var size ? Copies * size : 0;

    /// <summary>
    /// A write encodes its message at once, but keeps it until the process has read the bytes. The objects of a view
    /// can take fifteen times as much as these, and nothing else counts a view that has been replaced.
    /// </summary>
    private static void DropView(object message)
    {
        switch (message)
        {
            case WatchConfigResponse settings:
                settings.ClearEvent();
                break;
            case WatchServicesResponse instances when instances is { Full: not null } or { Delta: not null }:
                instances.ClearEvent();
                break;
        }
    }

    /// <param name="hasWindow">The call has its own stream from the servers.</param>
    internal sealed class Writer<T>(IServerStreamWriter<T> inner, CallBudget.Call room, bool hasWindow)
        : IServerStreamWriter<T>
        where T : class
    {
        private long _passedBytes;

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
                throw CallBudget.NoRoom();
            }

            try
            {
                // While the process does not read, a short answer stays too, and the servers go on sending.
                var size = ((IMessage)message).CalculateSize();
                _passedBytes += size;
                var unreadBytes = hasWindow ? LongAnswers.WindowAfter(_passedBytes) - room.WindowBytes : 0;
                var writing = inner.WriteAsync(message, cancellationToken);
                DropView(message);
                if (!writing.IsCompleted && !room.TryHoldAnswer((Copies * size) + unreadBytes))
                {
                    room.Reset();
                }

                await room.WaitForProcessAsync(writing, UnsentCopies * size);
            }
            finally
            {
                room.TryHoldAnswer(0);
            }
        }
    }
}
