using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Server.Http.Http2;

/// <summary>
/// The body of a long-lived HTTP/2 answer, written directly into the output of its connection. Kestrel would copy each
/// message twice more and pass it to another thread.
/// </summary>
/// <remarks>
/// The bytes between two flushes wait here for a slow client, and this class does not count them. So the writer must
/// keep them short or count them itself. After a cancelled flush, it must write nothing more.
/// </remarks>
internal sealed class DirectBody : PipeWriter
{
    /// <summary>
    /// A flush does not wait for a fast client. So a stream gives its thread back after so many bytes.
    /// </summary>
    private const int BytesPerTurn = 256 << 10;

    private readonly DirectBodies _connection;
    private readonly DirectBodies.State _state;
    private readonly CancellationTokenRegistration _aborted;

    /// <summary>Kestrel's writer, until it has taken the headers.</summary>
    private PipeWriter? _unstarted;
    private long _bytesInTurn;

    private DirectBody(DirectBodies connection, int stream, HttpContext http)
    {
        (_connection, _state, _unstarted) = (connection, connection.Add(stream), http.Response.BodyWriter);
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
        if (http.Features.Get<Bypass>() is not { } bypass)
        {
            return http.Response.BodyWriter;
        }

        var body = new DirectBody(
            bypass.Bodies,
            http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId,
            http
        );
        http.Features.Set(body);
        return body;
    }

    /// <summary>
    /// A call has ended. If it has a direct body, this waits until the client has room for the last flush. Kestrel's
    /// trailers would otherwise cut a message short.
    /// </summary>
    public static Task EndAsync(HttpContext http) => http.Features.Get<DirectBody>()?.EndAsync() ?? Task.CompletedTask;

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

    /// <summary>A cancellation ends only the wait. The bytes are still sent.</summary>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flush = _connection.FlushAsync(_state);
        return
            flush.IsCompleted
            && _unstarted is null
            && _bytesInTurn < BytesPerTurn
            && !cancellationToken.IsCancellationRequested
            ? flush
            : WaitAsync(flush, cancellationToken);
    }

    public override void CancelPendingFlush() => throw new NotSupportedException("Cancel the token of the flush.");

    public override void Complete(Exception? exception = null) =>
        throw new NotSupportedException("The body ends with its call.");

    private async ValueTask<FlushResult> WaitAsync(ValueTask<FlushResult> flush, CancellationToken cancellation)
    {
        // gRPC answers with trailers alone if a call fails before its first message. So the headers wait until now.
        if (_unstarted is { } kestrel)
        {
            await kestrel.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            _unstarted = null;
        }

        if (_bytesInTurn >= BytesPerTurn)
        {
            _bytesInTurn = 0;
            await Task.Yield();
        }

        cancellation.ThrowIfCancellationRequested();
        return await flush.AsTask().WaitAsync(cancellation).ConfigureAwait(false);
    }

    private async Task EndAsync()
    {
        // Without headers, the bytes of a flush would wait forever.
        if (_unstarted is null)
        {
            await _connection.FlushOf(_state).ConfigureAwait(false);
        }

        await _aborted.DisposeAsync().ConfigureAwait(false);
        Close();
    }

    private void Close() => _connection.Close(_state.Stream);
}
