using System.Buffers;
using System.IO.Pipelines;
using Concord.Admission;
using Concord.Http.Grpc;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Http.Calls;

/// <summary>
/// Counts the bytes of an answer while they wait for the client. A client that reads slowly, or not at all, may have
/// thousands of calls on one connection. Without a limit, each of them could keep a whole answer in memory.
/// </summary>
/// <param name="refused">Called when there is no room. The call is then ended, because a part of its answer may have
/// been sent.</param>
public sealed class CountedAnswer(HttpContext http, IHttpResponseBodyFeature inner, RequestMemory share, Action refused)
    : PipeWriter,
        IHttpResponseBodyFeature
{
    private readonly PipeWriter _output = inner.Writer;
    private Stream? _stream;
    private LongAnswer? _rest;
    private long _unflushed;
    private long _flushed;
    private bool _isRefused;
    private bool _hasServiceEnded;

    /// <summary>The bytes that were counted for the next flush.</summary>
    private long _held;

    /// <summary>Counts everything that is written to a call from now on.</summary>
    public static CountedAnswer Begin(HttpContext http, RequestMemory share, Action refused)
    {
        var counted = new CountedAnswer(
            http,
            http.Features.GetRequiredFeature<IHttpResponseBodyFeature>(),
            share,
            refused
        );
        http.Features.Set<IHttpResponseBodyFeature>(counted);
        return counted;
    }

    public Stream Stream => _stream ??= AsStream(leaveOpen: true);

    public PipeWriter Writer => this;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushed;

    public long WrittenBytes { get; private set; }

    /// <summary>The bytes of the last flush and those after it.</summary>
    public long LastPartBytes => _flushed + _unflushed;

    /// <summary>
    /// Call this when the service has finished the call. Otherwise the rest of the answer would wait without being
    /// counted.
    /// </summary>
    public ValueTask EndAsync()
    {
        _hasServiceEnded = true;
        return _unflushed > LeanCall.SmallBytes || _rest is not null ? new(FlushAsync().AsTask()) : default;
    }

    public override void Advance(int bytes)
    {
        _unflushed += bytes;
        WrittenBytes += bytes;
        ((IBufferWriter<byte>?)_rest ?? _output).Advance(bytes);
    }

    // After an abort within the process, Kestrel returns an empty buffer if it is asked for no particular size.
    public override Memory<byte> GetMemory(int sizeHint = 0) => WriterFor(sizeHint).GetMemory(Math.Max(1, sizeHint));

    public override Span<byte> GetSpan(int sizeHint = 0) => WriterFor(sizeHint).GetSpan(Math.Max(1, sizeHint));

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var (bytes, held) = (_unflushed, _held);
        (_unflushed, _held, _flushed) = (0, 0, bytes > 0 ? bytes : _flushed);
        return bytes > LeanCall.SmallBytes || held > 0 || _rest is not null
            ? FlushAsync(bytes, held, cancellationToken)
            : _output.FlushAsync(cancellationToken);
    }

    public override ValueTask<FlushResult> WriteAsync(
        ReadOnlyMemory<byte> source,
        CancellationToken cancellationToken = default
    )
    {
        var isFurtherLongPart = WrittenBytes > 0 && source.Length > LeanCall.SmallBytes;
        var write = base.WriteAsync(source, cancellationToken);
        return isFurtherLongPart && write.IsCompleted ? GiveWayAsync(write) : write;
    }

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null)
    {
        WriteRest();
        _output.Complete(exception);
    }

    public override ValueTask CompleteAsync(Exception? exception = null)
    {
        WriteRest();
        return _output.CompleteAsync(exception);
    }

    public void DisableBuffering() => inner.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => inner.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        inner.SendFileAsync(path, offset, count, cancellationToken);

    Task IHttpResponseBodyFeature.CompleteAsync()
    {
        WriteRest();
        return inner.CompleteAsync();
    }

    /// <summary>
    /// A write does not wait for a client that is fast or has left. So a call could unpack and copy a whole file in one
    /// turn, while its own cancellation waits in the thread pool.
    /// </summary>
    private static async ValueTask<FlushResult> GiveWayAsync(ValueTask<FlushResult> write)
    {
        var result = await write.ConfigureAwait(false);
        await Task.Yield();
        return result;
    }

    /// <summary>If an answer is counted twice, only the inner writer cuts it. That one must see it whole.</summary>
    private IBufferWriter<byte> WriterFor(int sizeHint)
    {
        if (_rest is null && inner is not CountedAnswer && !MayCopy(sizeHint))
        {
            _rest = new();
        }

        return (IBufferWriter<byte>?)_rest ?? _output;
    }

    /// <summary>
    /// Counts bytes before the web server gets them. It keeps those of a refused call until that call has ended, and
    /// one change can make thousands of calls write before the first one ends. A refused flush drops the rest at once.
    /// </summary>
    private bool MayCopy(int sizeHint)
    {
        var bytes = _unflushed + sizeHint;
        if (Math.Max(_unflushed, sizeHint) <= LeanCall.SmallBytes || bytes <= _held)
        {
            return true;
        }

        // Most writers ask for a few bytes at a time, and each count takes a lock.
        var wanted = Math.Max(bytes, _held + LeanCall.SmallBytes);
        if (bytes > LongAnswer.DirectBytes || !share.TryGrowAnswer(wanted))
        {
            return false;
        }

        _held = wanted;
        return true;
    }

    private void WriteRest() => Interlocked.Exchange(ref _rest, null)?.WriteTo(_output);

    private async ValueTask<FlushResult> FlushAsync(long bytes, long held, CancellationToken cancellation)
    {
        var rest = Interlocked.Exchange(ref _rest, null);
        if (_isRefused)
        {
            // The cancellation waits in the thread pool. Until it runs, the call would make the rest of its answer.
            // The gRPC library would log any other exception as a bug.
            throw http.Features.Get<IServerCallContextFeature>() is null
                ? new OperationCanceledException(MemoryBudget.ExhaustedMessage)
                : new RpcException(new(StatusCode.ResourceExhausted, MemoryBudget.ExhaustedMessage));
        }

        if (!share.TryHoldAnswer(bytes, held))
        {
            _isRefused = true;
            refused();
            if (_hasServiceEnded)
            {
                // Nothing uses the list any more, and the client's next call may need its room at once.
                share.TryHoldList(0);
            }

            http.Abort();
            return new(isCanceled: false, isCompleted: true);
        }

        try
        {
            return rest is null
                ? await _output.FlushAsync(cancellation).ConfigureAwait(false)
                : await rest.SendAsync(_output, cancellation).ConfigureAwait(false);
        }
        finally
        {
            share.TryHoldAnswer(0);
        }
    }
}
