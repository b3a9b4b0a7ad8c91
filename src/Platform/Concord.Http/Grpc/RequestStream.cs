using System.IO.Pipelines;
using Concord.Http.Calls;
using Concord.Http.Http2;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Grpc;

/// <summary>
/// The requests of a stream that each instance of a fleet keeps open. A cancellation ends an idle stream without an
/// exception, because ten thousand of those would delay the stop of a server by seconds.
/// </summary>
public sealed class RequestStream<T>(HttpContext http, IAsyncStreamReader<T> requests, CancellationToken cancellation)
    : IDisposable
    where T : class, IMessage<T>, new()
{
    /// <summary>Enough for a heartbeat or a report. Parsing so little cannot delay other connections.</summary>
    private const int InlineBytesMax = 128;

    private readonly PipeReader _input = http.Request.BodyReader;
    private readonly CancellationTokenRegistration _interrupt = cancellation.UnsafeRegister(
        static input => Interrupt((PipeReader)input!),
        http.Request.BodyReader
    );

    /// <summary>Null if the client has ended its requests, or the stream is cancelled.</summary>
    public async ValueTask<T?> ReadAsync()
    {
        if (!cancellation.IsCancellationRequested)
        {
            _input.AdvanceTo((await _input.ReadAsync(CancellationToken.None)).Buffer.Start);
        }

        return !cancellation.IsCancellationRequested && await requests.MoveNext(cancellation) ? requests.Current : null;
    }

    /// <summary>
    /// Offers short requests to a handler on the connection's thread, which saves two thread hops and the web server.
    /// That happens only while <see cref="ReadAsync"/> waits, so the order holds. The call needs a
    /// <see cref="DirectBody"/>.
    /// </summary>
    /// <param name="tryHandle">Must neither block nor throw. After false, the request is read as usual.</param>
    public void HandleInline(Func<T, bool> tryHandle)
    {
        if (http.Features.Get<Bypass>() is { } bypass && http.Features.Get<RequestMemory>() is { } memory)
        {
            bypass.Bodies.SetInlineHandler(
                http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId,
                message => memory.IsWaitingForMessage && ParseShort(message) is { } request && tryHandle(request)
            );
        }
    }

    public void Dispose() => _interrupt.Dispose();

    private static void Interrupt(PipeReader input)
    {
        try
        {
            input.CancelPendingRead();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The request was aborted, so the read fails with the same error.
        }
    }

    private static T? ParseShort(ReadOnlySpan<byte> message)
    {
        if (message.Length > InlineBytesMax)
        {
            return null;
        }

        try
        {
            var request = new T();
            request.MergeFrom(message);
            return request;
        }
        catch (InvalidProtocolBufferException)
        {
            // The usual reader reports it to the client.
            return null;
        }
    }
}
