using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Concord.Api.Errors;
using Concord.Http.Calls;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Api.Etcd.Json;

/// <summary>One web socket. Each request is a message, and so is each answer.</summary>
/// <remarks>
/// The socket gets no cancellation token. A cancelled operation would abort it, and the client would not learn why its
/// call has ended.
/// </remarks>
/// <param name="share">Counts the memory of the messages. Null if calls are not counted.</param>
internal sealed class WebSocketExchange(WebSocket socket, RequestMemory? share) : IGatewayExchange
{
    /// <summary>The requests for a watch or for keep-alives are far smaller than this.</summary>
    private const int MessageBytesMax = 1 << 20;

    /// <summary>The buffer of each socket.</summary>
    private const int BufferBytes = 4096;

    /// <summary>
    /// A longer message is sent in several frames. The socket and the web server each copy a frame, and keep their copy
    /// until the client has read it. A frame of this size fits into a buffer of 64 KiB with its header.
    /// </summary>
    private const int FrameBytesMax = 63 << 10;

    public async IAsyncEnumerable<JsonElement> RequestsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var buffer = new byte[BufferBytes];
        while (true)
        {
            var length = 0;
            while (true)
            {
                var part = await ReceiveAsync(buffer.AsMemory(length), cancellation);
                if (part.MessageType == WebSocketMessageType.Close)
                {
                    yield break;
                }

                length += part.Count;
                if (part.EndOfMessage)
                {
                    break;
                }

                if (length == buffer.Length)
                {
                    if (length >= MessageBytesMax)
                    {
                        throw new JsonException($"a message has more than {MessageBytesMax} bytes");
                    }

                    // Anybody may open a web socket, and does not have to authenticate before the first message is
                    // complete.
                    if (share?.TryHold(2L * length * RequestMemory.CopiesOfJson) == false)
                    {
                        throw EtcdErrors.TooManyRequests();
                    }

                    Array.Resize(ref buffer, 2 * length);
                }
            }

            var bytes = CountedStream.BytesOf(buffer.AsSpan(0, length), RequestMemory.CopiesOfJson);
            if (share?.TryHold(bytes) == false)
            {
                throw EtcdErrors.TooManyRequests();
            }

            if (share is not null)
            {
                await share.WaitToParseAsync(bytes, cancellation);
            }

            yield return JsonSerializer.Deserialize(buffer.AsSpan(0, length), GatewayJson.Default.JsonElement);
            if (buffer.Length > BufferBytes)
            {
                buffer = new byte[BufferBytes];
            }

            share?.TryHold(0);
        }
    }

    public bool TryReserve(long bytes) => share?.TryReserveAnswer(bytes) != false;

    public Task AnswerAsync(Action<TextWriter> write, bool isLast, CancellationToken cancellation)
    {
        var text = new LongAnswer();
        JsonAnswers.Write(write, text);
        return SendBytesAsync(text.TakeParts(FrameBytesMax), isLast, cancellation);
    }

    public Task SendAsync(IMessage answer, bool isOfStream, CancellationToken cancellation)
    {
        var text = new LongAnswer();
        JsonAnswers.Write(answer, isOfStream, text);
        return SendBytesAsync(text.TakeParts(FrameBytesMax), isLast: true, cancellation);
    }

    public async Task FailAsync(Status status)
    {
        if (socket.State is not (WebSocketState.Open or WebSocketState.CloseReceived))
        {
            return;
        }

        try
        {
            var json = $"{{\"error\":{GatewayErrors.ToJson(status)}}}";
            await AnswerAsync(text => text.Write(json), isLast: true, CancellationToken.None);
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        }
        catch (Exception error) when (error is WebSocketException or OperationCanceledException)
        {
            // The client has disconnected meanwhile. An operation on an aborted socket can end as cancelled.
        }
    }

    private async Task<ValueWebSocketReceiveResult> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        var receiving = socket.ReceiveAsync(buffer, CancellationToken.None).AsTask();

        // If the wait is cancelled, the end of the socket makes the task fail. That is not a fault.
        _ = receiving.ContinueWith(
            static failed => failed.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
        return await receiving.WaitAsync(cancellation);
    }

    private async Task SendBytesAsync(Queue<ReadOnlyMemory<byte>> frames, bool isLast, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (share?.TryHoldAnswer(frames.Sum(static frame => (long)frame.Length)) == false)
        {
            throw EtcdErrors.TooManyRequests();
        }

        try
        {
            while (frames.TryDequeue(out var frame))
            {
                var isEnd = isLast && frames.Count == 0;
                await socket.SendAsync(frame, WebSocketMessageType.Text, isEnd, CancellationToken.None);
            }
        }
        finally
        {
            share?.TryHoldAnswer(0);
        }
    }
}
