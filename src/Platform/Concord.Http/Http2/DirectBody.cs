using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Http2;

/// <summary>
/// The body of a long-lived HTTP/2 answer, written directly into the output of its connection. Kestrel would copy each
/// message twice more and pass it to another thread.
/// </summary>
/// <remarks>
/// The bytes between two flushes wait here for a slow client, and this class does not count them. So the writer must
/// keep them short or count them itself. It must await each flush before its call ends.
/// </remarks>
public sealed class DirectBody : PipeWriter, IDisposable
{
    /// <summary>
    /// A flush does not wait for a fast client. So a stream gives its thread back after so many bytes.
    /// </summary>
    private const int BytesPerTurn = 256 << 10;

    private readonly DirectBodies _connection;
    private readonly DirectBodies.State _state;
    private readonly CancellationTokenRegistration _aborted;
    private readonly HttpContext _http;
    private bool _hasStarted;
    private long _bytesInTurn;

    private DirectBody(DirectBodies connection, int stream, HttpContext http)
    {
        (_connection, _state, _http) = (connection, connection.Add(stream), http);
        _aborted = http.RequestAborted.UnsafeRegister(static body => ((DirectBody)body!).Close(), this);
    }

    /// <summary>A writer can then flush a prefix alone. With a full part, it would double the buffer.</summary>
    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _state.Unsent.Length;

    /// <summary>
    /// The writer for all messages of a call. Nothing else may write to its body. Calls within the process get the
    /// writer of the web server.
    /// </summary>
    public static PipeWriter For(HttpContext http)
    {
        // Kestrel may answer "Expect" with an extra block of headers. The data would then not wait for the final ones.
        if (http.Features.Get<Bypass>() is not { } bypass || http.Request.Headers.Expect.Count > 0)
        {
            return http.Response.BodyWriter;
        }

        var body = new DirectBody(
            bypass.Bodies,
            http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId,
            http
        );
        http.Response.RegisterForDispose(body);
        return body;
    }

    /// <summary>Saves a copy if the client has room for the bytes. A flush must still follow.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        _bytesInTurn += bytes.Length;
        _connection.Write(_state, bytes);
    }

    public override ValueTask<FlushResult> WriteAsync(
        ReadOnlyMemory<byte> source,
        CancellationToken cancellationToken = default
    )
    {
        Write(source.Span);
        return FlushAsync(cancellationToken);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => _state.Unsent.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _state.Unsent.GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        _bytesInTurn += bytes;
        _state.Unsent.Advance(bytes);
    }

    /// <summary>
    /// A cancellation during the wait resets the stream, as with Kestrel. A part of a message may have been sent, so
    /// the client could not read a status.
    /// </summary>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flush = _connection.FlushAsync(_state);
        return
            flush.IsCompleted
            && _hasStarted
            && _bytesInTurn < BytesPerTurn
            && !cancellationToken.IsCancellationRequested
            ? flush
            : WaitAsync(flush, cancellationToken);
    }

    public override void CancelPendingFlush() => throw new NotSupportedException("Cancel the token of the flush.");

    public override void Complete(Exception? exception = null) =>
        throw new NotSupportedException("The body ends with its call.");

    public void Dispose()
    {
        _aborted.Dispose();
        Close();
    }

    private async ValueTask<FlushResult> WaitAsync(ValueTask<FlushResult> flush, CancellationToken cancellation)
    {
        // gRPC answers with trailers alone if a call fails before its first message. So the headers wait until now.
        if (!_hasStarted)
        {
            _hasStarted = true;
            await _http.Response.BodyWriter.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }

        if (_bytesInTurn >= BytesPerTurn)
        {
            _bytesInTurn = 0;
            await Task.Yield();
        }

        FlushResult result;
        try
        {
            result = await flush.AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Close();
            _http.Abort();
            throw;
        }

        cancellation.ThrowIfCancellationRequested();
        return result;
    }

    private void Close() => _connection.Close(_state.Stream);
}
