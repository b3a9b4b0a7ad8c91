using System.Buffers;
using System.IO.Pipelines;

namespace Concord.Http.Calls;

/// <summary>
/// Keeps the rest of a long answer, and gives it to the web server in parts. The web server takes its buffers from
/// pools, and those keep them for each thread. If it got whole answers, a few calls in a row would fill the memory.
/// </summary>
public sealed class LongAnswer : IBufferWriter<byte>
{
    /// <summary>The web server gets at most about so many bytes between two flushes.</summary>
    public const int DirectBytes = 1 << 20;

    private const int PartBytes = 64 << 10;

    /// <summary>The buffers grow from this size, because the rest is often short when the calls have no room.</summary>
    private const int FirstBytes = 4 << 10;

    private readonly Queue<ReadOnlyMemory<byte>> _full = [];
    private byte[] _last = [];
    private int _written;

    public void Advance(int count) => _written += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_last.Length - _written < Math.Max(1, sizeHint))
        {
            BeginBuffer(new byte[Math.Max(Math.Clamp(2L * _last.Length, FirstBytes, PartBytes), sizeHint)]);
        }

        return _last.AsMemory(_written);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Waits for the client after each part.</summary>
    public async ValueTask<FlushResult> SendAsync(PipeWriter output, CancellationToken cancellation)
    {
        var result = await output.FlushAsync(cancellation).ConfigureAwait(false);
        var isCanceled = result.IsCanceled;
        BeginBuffer([]);
        while (!result.IsCompleted && _full.TryDequeue(out var bytes))
        {
            for (var at = 0; at < bytes.Length && !result.IsCompleted; at += PartBytes)
            {
                Copy(bytes.Span.Slice(at, Math.Min(PartBytes, bytes.Length - at)), output);
                result = await output.FlushAsync(cancellation).ConfigureAwait(false);
                isCanceled |= result.IsCanceled;
            }
        }

        return new(isCanceled, result.IsCompleted);
    }

    /// <summary>Writes everything at once, for an answer that ends without a flush.</summary>
    public void WriteTo(PipeWriter output)
    {
        BeginBuffer([]);
        while (_full.TryDequeue(out var bytes))
        {
            Copy(bytes.Span, output);
        }
    }

    /// <summary>Takes everything, in parts of at most this size. An answer that fits is one part.</summary>
    public Queue<ReadOnlyMemory<byte>> TakeParts(int bytesMax)
    {
        BeginBuffer([]);
        var parts = new Queue<ReadOnlyMemory<byte>>();
        if (_full.Sum(static bytes => (long)bytes.Length) is var length && length <= bytesMax)
        {
            var whole = new byte[length];
            for (var at = 0; _full.TryDequeue(out var bytes); at += bytes.Length)
            {
                bytes.CopyTo(whole.AsMemory(at));
            }

            parts.Enqueue(whole);
        }

        while (_full.TryDequeue(out var bytes))
        {
            for (var at = 0; at < bytes.Length; at += bytesMax)
            {
                parts.Enqueue(bytes.Slice(at, Math.Min(bytesMax, bytes.Length - at)));
            }
        }

        return parts;
    }

    /// <summary>After an abort, Kestrel returns an empty buffer if it is asked for no particular size.</summary>
    private static void Copy(ReadOnlySpan<byte> bytes, PipeWriter output)
    {
        while (!bytes.IsEmpty)
        {
            var room = output.GetSpan(1);
            var count = Math.Min(room.Length, bytes.Length);
            bytes[..count].CopyTo(room);
            output.Advance(count);
            bytes = bytes[count..];
        }
    }

    private void BeginBuffer(byte[] next)
    {
        _full.Enqueue(_last.AsMemory(0, _written));
        (_last, _written) = (next, 0);
    }
}
