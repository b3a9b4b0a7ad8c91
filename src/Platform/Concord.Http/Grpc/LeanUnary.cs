using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Http.Grpc;

/// <summary>Writes an answer. gRPC has the length before the message, so the size must be known first.</summary>
public interface IAnswerWriter<TSelf, in TAnswer>
    where TSelf : IAnswerWriter<TSelf, TAnswer>
{
    static abstract long Size(TAnswer answer);

    static abstract void Write(TAnswer answer, int size, IBufferWriter<byte> output);

    /// <summary>
    /// As <see cref="Write"/>, for a long answer. It may wait for the client between two parts, so that the answer is
    /// not in memory twice.
    /// </summary>
    static virtual ValueTask WriteLongAsync(TAnswer answer, int size, PipeWriter output)
    {
        TSelf.Write(answer, size, output);
        return ValueTask.CompletedTask;
    }
}

/// <summary>Any generated message as an answer.</summary>
public sealed class MessageWriter<TAnswer> : IAnswerWriter<MessageWriter<TAnswer>, TAnswer>
    where TAnswer : class, IMessage<TAnswer>
{
    private MessageWriter() { }

    static long IAnswerWriter<MessageWriter<TAnswer>, TAnswer>.Size(TAnswer answer) => answer.CalculateSize();

    static void IAnswerWriter<MessageWriter<TAnswer>, TAnswer>.Write(
        TAnswer answer,
        int size,
        IBufferWriter<byte> output
    ) => answer.WriteTo(output);
}

/// <summary>A unary gRPC method that is answered without the gRPC framework.</summary>
public interface ILeanCall
{
    /// <summary>Whether this handler can answer a call with these headers.</summary>
    bool Takes(HttpRequest request);

    /// <summary>Answers a call for which <see cref="Takes"/> returned true.</summary>
    /// <param name="count">Counts the call if nothing else does.</param>
    /// <param name="otherwise">Answers a call whose message turns out not to be plain. It gets the unchanged
    /// request.</param>
    Task AnswerAsync(HttpContext http, GrpcCallCount? count, RequestDelegate otherwise);
}

/// <summary>
/// A handler for a unary gRPC method. It reads the message from the pipe of the request and writes the answer into the
/// pipe of the response. So it needs neither the call object of the framework nor its copies.
/// </summary>
/// <remarks>
/// It answers plain calls: HTTP/2, no compression, no deadline, and one complete and valid message. All others go to
/// the framework's handler of the same method, so that only one place decides how to answer invalid calls. Tests
/// compare the bytes of both answers.
/// </remarks>
/// <param name="countAnswer">Counts the memory of a long answer if the call has not passed the gate for memory.
/// Disposing the result waits for the client.</param>
/// <param name="leavesDeadline">
/// Calls with a deadline are answered too, and only the client enforces the deadline. This is for reads, which end soon
/// anyway. The framework would keep the whole answer in memory.
/// </param>
/// <param name="countRequest">Counts the objects of a request. Null if the type of the request has no lists.</param>
public sealed class LeanUnary<TRequest, TAnswer, TWriter>(
    MessageParser<TRequest> parser,
    Func<TRequest, HttpContext, ValueTask<TAnswer>> call,
    int receiveBytesMax,
    Func<HttpContext, IAsyncDisposable> countAnswer,
    ILogger logger,
    bool leavesDeadline = false,
    RequestCounter? countRequest = null
) : ILeanCall
    where TRequest : class, IMessage<TRequest>
    where TWriter : IAnswerWriter<TWriter, TAnswer>
{
    /// <summary>The objects of a shorter request are part of the fixed cost of a call.</summary>
    private const int FewObjectsBytes = 1 << 10;

    private readonly TRequest _empty = parser.ParseFrom(ByteString.Empty);

    public bool Takes(HttpRequest request) => LeanCall.IsPlain(request, leavesDeadline);

    public async Task AnswerAsync(HttpContext http, GrpcCallCount? count, RequestDelegate otherwise)
    {
        // If the call is counted here, it has not passed the gate, which counts the memory of calls.
        var isGated = count is null;
        TRequest? request;
        try
        {
            request = await ReadAsync(http, isGated).ConfigureAwait(false);
        }
        catch (RpcException error)
        {
            // The gate has no room for the message.
            LeanCall.Refuse(http, error.Status);
            return;
        }

        if (request is null)
        {
            await otherwise(http).ConfigureAwait(false);
            return;
        }

        count?.Started();
        var code = await AnswerAsync(http, request, isGated).ConfigureAwait(false);
        count?.Handled(code);
    }

    private async ValueTask<StatusCode> AnswerAsync(HttpContext http, TRequest request, bool isGated)
    {
        TAnswer answer;
        try
        {
            answer = await call(request, http).ConfigureAwait(false);
        }
        catch (RpcException error) when (error.Trailers.Count == 0)
        {
            return LeanCall.Refuse(http, error.Status);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected.
            return StatusCode.Cancelled;
        }
#pragma warning disable CA1031 // As in the framework, only the call fails, not the server.
        catch (Exception error)
#pragma warning restore CA1031
        {
            LeanCall.Failed(logger, error, http.Request.Path);
            return LeanCall.Refuse(http, LeanCall.Bug);
        }

        if (TWriter.Size(answer) is not (<= int.MaxValue and var length))
        {
            return LeanCall.Refuse(http, LeanCall.TooLarge);
        }

        var size = (int)length;
        if (size <= LeanCall.SmallBytes || isGated)
        {
            await WriteAsync(http, answer, size).ConfigureAwait(false);
            return StatusCode.OK;
        }

        await using (countAnswer(http).ConfigureAwait(false))
        {
            await WriteAsync(http, answer, size).ConfigureAwait(false);
        }

        return StatusCode.OK;
    }

    private static async ValueTask WriteAsync(HttpContext http, TAnswer answer, int size)
    {
        var output = LeanCall.BeginAnswer(http, size);
        if (size <= LeanCall.PartBytes)
        {
            TWriter.Write(answer, size, output);
        }
        else
        {
            await TWriter.WriteLongAsync(answer, size, output).ConfigureAwait(false);
        }

        LeanCall.EndAnswer(http);
    }

    /// <summary>
    /// Reads the message of the request. If there is not exactly one valid message, the result is null and nothing is
    /// consumed.
    /// </summary>
    /// <remarks>
    /// The decision to pass the call to the framework is made as soon as possible, and only from bytes that were not
    /// examined before. The next reader of the pipe does not get examined bytes at once. It would wait for more bytes,
    /// which may never come.
    /// </remarks>
    /// <param name="isGated">The call has passed the gate, which counts the memory of the message. If it has not, a
    /// long message goes to the framework, whose calls pass the gate.</param>
    private async ValueTask<TRequest?> ReadAsync(HttpContext http, bool isGated)
    {
        var input = http.Request.BodyReader;
        var examined = 0L;
        while (true)
        {
            if (examined > 0 || !input.TryRead(out var read))
            {
                read = await input.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            }

            var buffer = read.Buffer;
            var isLong = !isGated && buffer.Length > LeanCall.SmallBytes;
            if (!read.IsCanceled && !read.IsCompleted && !isLong && LeanCall.MayBecomeMessage(buffer, receiveBytesMax))
            {
                examined = buffer.Length;
                input.AdvanceTo(buffer.Start, buffer.End);
                continue;
            }

            if (
                read.IsCanceled
                || isLong
                || !LeanCall.MayBecomeMessage(buffer, receiveBytesMax)
                || !LeanCall.IsMessage(buffer)
                || MessageFields.Exceed(buffer.Slice(LeanCall.PrefixBytes), _empty, MessageFields.Most)
                || !MayTake(buffer.Slice(LeanCall.PrefixBytes), isGated, out var objectBytes)
                || !TryParse(buffer.Slice(LeanCall.PrefixBytes), out var request)
            )
            {
                input.AdvanceTo(buffer.Start, buffer.GetPosition(examined));
                return null;
            }

            var bytes = buffer.Length + objectBytes;
            input.AdvanceTo(buffer.End);
            if (objectBytes > LeanCall.SmallBytes)
            {
                countRequest?.Invoke(http, (int)Math.Min(bytes, int.MaxValue));
            }

            return request;
        }
    }

    /// <summary>A request with many objects must pass the gate, as a long one does.</summary>
    private bool MayTake(ReadOnlySequence<byte> message, bool isGated, out long objectBytes)
    {
        var isCounted = countRequest is not null && message.Length > FewObjectsBytes;
        objectBytes = isCounted ? MessageFields.ObjectBytes(message, _empty) : 0;
        return isGated || objectBytes <= LeanCall.SmallBytes;
    }

    private bool TryParse(ReadOnlySequence<byte> message, out TRequest? request)
    {
        try
        {
            request = parser.ParseFrom(message);
            return true;
        }
        catch (InvalidProtocolBufferException)
        {
            request = null;
            return false;
        }
    }
}

/// <summary>The part that does not depend on the types of a call.</summary>
public static partial class LeanCall
{
    /// <summary>Before each message, there is one byte for the compression and four for the length.</summary>
    public const int PrefixBytes = 5;

    /// <summary>The memory of shorter messages and answers is included in the fixed cost of a call.</summary>
    public const int SmallBytes = 16 << 10;

    /// <summary>While a longer answer is written, the server waits for the client after this number of bytes.</summary>
    public const int PartBytes = 256 << 10;

    /// <summary>A gRPC message cannot be longer.</summary>
    public static readonly Status TooLarge = new(
        StatusCode.ResourceExhausted,
        $"etcdserver: the answer is longer than the {int.MaxValue} bytes of a gRPC message; "
            + $"ask for less with a limit, or use RangeStream"
    );

    /// <summary>The status of a call whose handler has thrown, with the text of the framework.</summary>
    public static readonly Status Bug = new(StatusCode.Unknown, "Exception was thrown by handler.");

    private const string ContentType = "application/grpc";
    private const string Identity = "identity";
    private const string Ok = "0";

    /// <param name="anyDeadline">Accept calls with a deadline too.</param>
    public static bool IsPlain(HttpRequest request, bool anyDeadline = false)
    {
        var headers = request.Headers;
        return HttpProtocol.IsHttp2(request.Protocol)
            && request.ContentType == ContentType
            && (anyDeadline || headers.GrpcTimeout.Count == 0)
            && (headers.GrpcEncoding.Count == 0 || headers.GrpcEncoding == Identity);
    }

    /// <summary>True if the buffer is the beginning of one message that is neither compressed nor too large.</summary>
    public static bool MayBecomeMessage(ReadOnlySequence<byte> buffer, int receiveBytesMax) =>
        buffer.Length < PrefixBytes
        || (Prefix(buffer) is (0, var length) && length <= receiveBytesMax && length >= buffer.Length - PrefixBytes);

    /// <summary>True if the buffer is exactly one message without compression.</summary>
    public static bool IsMessage(ReadOnlySequence<byte> buffer) =>
        buffer.Length >= PrefixBytes && Prefix(buffer) is (0, var length) && length == buffer.Length - PrefixBytes;

    private static (byte Compressed, uint Length) Prefix(ReadOnlySequence<byte> buffer)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        return (prefix[0], BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]));
    }

    /// <summary>Writes the headers and the prefix. The message follows.</summary>
    public static PipeWriter BeginAnswer(HttpContext http, int size)
    {
        http.Response.ContentType = ContentType;
        var output = http.Response.BodyWriter;
        var prefix = output.GetSpan(PrefixBytes);
        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], size);
        output.Advance(PrefixBytes);
        return output;
    }

    public static void EndAnswer(HttpContext http)
    {
        // The feature collection of the web server implements the feature itself. A cast is faster than a lookup.
        var features = http.Features;
        var trailers =
            features as IHttpResponseTrailersFeature ?? features.GetRequiredFeature<IHttpResponseTrailersFeature>();
        trailers.Trailers.GrpcStatus = Ok;
    }

    /// <summary>
    /// Writes an answer that has only a status. The status is in the headers, so no trailers are necessary.
    /// </summary>
    public static StatusCode Refuse(HttpContext http, Status status)
    {
        var response = http.Response;
        response.ContentType = ContentType;
        response.Headers.GrpcStatus = ((int)status.StatusCode).ToString(
            System.Globalization.CultureInfo.InvariantCulture
        );
        if (status.Detail.Length > 0)
        {
            response.Headers.GrpcMessage = GrpcMessage.Encode(status.Detail);
        }

        return status.StatusCode;
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A call to {path} failed because of a bug in this server.")]
    public static partial void Failed(ILogger logger, Exception error, PathString path);
}
