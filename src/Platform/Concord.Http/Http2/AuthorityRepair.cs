using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;

namespace Concord.Http.Http2;

/// <summary>The bytes from an HTTP/2 client to Kestrel. Authorities that Kestrel would refuse are replaced.</summary>
/// <remarks>
/// The clients of etcd write the address of their resolver into <c>:authority</c>, for example
/// <c>http://127.0.0.1:2379</c> or <c>#initially=[127.0.0.1:2379]</c>. Go's server accepts this. Kestrel resets the
/// stream, and has no setting for it. So this reads the frames until the first request. If its authority is a host
/// name, which is almost always true, the rest of the connection passes unread. Otherwise it repairs all header blocks
/// of the connection.
/// </remarks>
public sealed class AuthorityRepair(PipeReader input) : PipeReader
{
    private const int PriorityBytes = 5;

    /// <summary>
    /// A read ends after so many bytes of header blocks. They take long to check, and the connection can give its
    /// thread back only between two reads.
    /// </summary>
    private const int BlockBytesPerRead = 8 << 10;

    /// <summary>The last read has left frames for the next one, so that one must not wait for more bytes.</summary>
    private bool _isCut;
    private bool _hasRepaired;
    private bool _isDone;

    /// <summary>The bytes before the next frame, which need no check.</summary>
    private long _skip = Frame.PrefaceBytes;

    /// <summary>The bytes at the start of the unread input that were checked.</summary>
    private long _seen;

    private ReadOnlySequence<byte> _buffer;
    private SequencePosition _shownEnd;

    public override bool TryRead(out ReadResult result)
    {
        if (!input.TryRead(out result))
        {
            return false;
        }

        result = Show(result);
        if (!result.Buffer.IsEmpty || result.IsCompleted || result.IsCanceled)
        {
            return true;
        }

        // This is the beginning of a frame that must be complete before it can be checked.
        AdvanceTo(result.Buffer.Start, result.Buffer.End);
        return false;
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        _isDone && _seen == 0 ? input.ReadAsync(cancellationToken) : ReadAndShowAsync(cancellationToken);

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (_isDone && _seen == 0)
        {
            input.AdvanceTo(consumed, examined);
            return;
        }

        // A reader that has examined all visible bytes waits for new bytes after those that are held back.
        var isAllExamined = !_isCut && examined.Equals(_shownEnd);
        _seen -= _buffer.Slice(0, consumed).Length;
        input.AdvanceTo(consumed, isAllExamined ? _buffer.End : examined);
    }

    public override void CancelPendingRead() => input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => input.Complete(exception);

    private async ValueTask<ReadResult> ReadAndShowAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var result = Show(await input.ReadAsync(cancellation));
            if (!result.Buffer.IsEmpty || result.IsCompleted || result.IsCanceled)
            {
                return result;
            }

            AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }
    }

    private ReadResult Show(ReadResult result)
    {
        if (_isDone && _seen == 0)
        {
            return result;
        }

        (_buffer, _isCut) = (result.Buffer, false);
        // The rest at the end of a connection is never a complete frame.
        _seen = result.IsCompleted ? _buffer.Length : Look(_buffer);
        var shown = _buffer.Slice(0, _seen);
        _shownEnd = shown.End;
        return new(shown, result.IsCanceled, result.IsCompleted);
    }

    /// <summary>Checks the available frames. Returns the number of bytes that Kestrel may read.</summary>
    private long Look(ReadOnlySequence<byte> buffer)
    {
        Span<byte> header = stackalloc byte[Frame.HeaderBytes];
        var (position, blockBytes) = (_seen, 0);
        while (!_isDone && position < buffer.Length)
        {
            if (blockBytes >= BlockBytesPerRead)
            {
                _isCut = true;
                return position;
            }

            var here = Math.Min(_skip, buffer.Length - position);
            position += here;
            _skip -= here;
            if (buffer.Length - position < Frame.HeaderBytes)
            {
                // An incomplete frame header is held back, because it cannot be checked yet.
                return position;
            }

            buffer.Slice(position, Frame.HeaderBytes).CopyTo(header);
            var (length, type, flags, _) = Frame.Read(header);

            // Kestrel refuses a frame that is too long when it sees its header, so such a frame is not held back.
            if (type != FrameType.Headers || length > Frame.LengthMax)
            {
                position += Frame.HeaderBytes;
                _skip = length;
                continue;
            }

            if (buffer.Length - position < Frame.HeaderBytes + length)
            {
                return position;
            }

            OnHeaders(buffer.Slice(position + Frame.HeaderBytes, length), flags);
            position += Frame.HeaderBytes + length;
            blockBytes += Frame.HeaderBytes + length;
        }

        return _isDone ? buffer.Length : position;
    }

    private void OnHeaders(ReadOnlySequence<byte> payload, FrameOptions flags)
    {
        var frame = payload.ToArray();
        var start =
            (flags.HasFlag(FrameOptions.Padded) ? 1 : 0) + (flags.HasFlag(FrameOptions.Priority) ? PriorityBytes : 0);
        var padding = flags.HasFlag(FrameOptions.Padded) && frame.Length > 0 ? frame[0] : 0;
        if (start + padding <= frame.Length && AuthorityField.Repair(frame.AsSpan(start..^padding)))
        {
            _hasRepaired = true;
            var position = 0;
            foreach (var segment in payload)
            {
                frame.AsSpan(position, segment.Length).CopyTo(MemoryMarshal.AsMemory(segment).Span);
                position += segment.Length;
            }
        }

        _isDone = !_hasRepaired;
    }
}
