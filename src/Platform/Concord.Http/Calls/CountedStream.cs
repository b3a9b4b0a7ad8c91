using Concord.Admission;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Calls;

/// <summary>Counts a body that is read as a whole, or as a stream of JSON messages.</summary>
/// <param name="copies">How many times the body is in memory while it is worked with.</param>
/// <param name="abort">Aborts the request.</param>
public sealed class CountedStream(Stream inner, RequestMemory share, int copies, Action abort) : Stream
{
    /// <summary>An object takes about this much when it is parsed, even if its text is "{}".</summary>
    private const int ObjectBytes = 128;

    /// <summary>The same for a list, and for each of its elements.</summary>
    private const int ElementBytes = 32;

    /// <summary>The bytes since the last message, and the memory that they take.</summary>
    private long _length;
    private long _held;

    /// <summary>The parser keeps the buffer of the largest message, so that one goes on counting.</summary>
    private long _heldMax;

    /// <summary>Null if the web server limits the length.</summary>
    private long? _lengthMax;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>The memory of a text and of the objects that are made of it.</summary>
    public static long BytesOf(ReadOnlySpan<byte> text, int copies) =>
        ((long)copies * text.Length)
        + ((long)ObjectBytes * text.Count((byte)'{'))
        + ((long)ElementBytes * (text.Count((byte)',') + text.Count((byte)'[')));

    /// <summary>
    /// The client may pause for any time and send any number of messages. The limit of a body then applies to each
    /// message. Call this before the first read.
    /// </summary>
    public void BeginStream(HttpContext http)
    {
        http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            (_lengthMax, limit.MaxRequestBodySize) = (limit.MaxRequestBodySize, null);
        }
    }

    /// <summary>A message of a stream is handled, so the next one takes its place in memory.</summary>
    public void EndMessage() => (_length, _held) = (0, 0);

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int read;
        try
        {
            read = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (ConnectionResetException)
        {
            // The web server marks the request as aborted only later. Until then, a lost client looks like a failure.
            abort();
            throw;
        }

        share.Read(read);
        _length += read;
        if (_length > _lengthMax)
        {
            throw new BadHttpRequestException(
                $"A message of the stream has more than {_lengthMax} bytes.",
                StatusCodes.Status413PayloadTooLarge
            );
        }

        _held += BytesOf(buffer.Span[..read], copies);
        _heldMax = Math.Max(_heldMax, _held);
        if (!share.TryHold(_heldMax))
        {
            throw new BadHttpRequestException(MemoryBudget.ExhaustedMessage, StatusCodes.Status429TooManyRequests);
        }

        await share.WaitToParseAsync(_held, cancellationToken).ConfigureAwait(false);
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
        // Nothing is written.
    }
}
