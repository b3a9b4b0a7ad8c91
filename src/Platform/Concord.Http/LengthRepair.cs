using System.Buffers;
using System.IO.Pipelines;
using System.Text;

namespace Concord.Http;

/// <summary>
/// Adds <c>Content-Length: 0</c> to a POST or PUT of HTTP/1.0 that has no length. nginx forwards requests without a
/// body like that by default. Kestrel refuses them, and has no setting for it. Such a connection has one request, so
/// everything after the first head passes unread.
/// </summary>
public sealed class LengthRepair(IDuplexPipe inner) : PipeReader, IDuplexPipe
{
    /// <summary>Kestrel's limits for the request line and the headers together are lower.</summary>
    private const int HeadBytesMax = 64 << 10;

    private readonly PipeReader _input = inner.Input;
    private bool _isDecided;

    /// <summary>The part of the repaired head that is not consumed yet.</summary>
    private ReadOnlySequence<byte> _head = ReadOnlySequence<byte>.Empty;

    public PipeReader Input => this;

    public PipeWriter Output => inner.Output;

    public override bool TryRead(out ReadResult result)
    {
        _isDecided = true;
        result = new(_head, isCanceled: false, isCompleted: false);
        return !_head.IsEmpty || _input.TryRead(out result);
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        !_isDecided ? ReadFirstAsync(cancellationToken)
        : _head.IsEmpty ? _input.ReadAsync(cancellationToken)
        : new(new ReadResult(_head, isCanceled: false, isCompleted: false));

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (_head.IsEmpty)
        {
            _input.AdvanceTo(consumed, examined);
        }
        else
        {
            _head = _head.Slice(consumed);
        }
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _input.CompleteAsync(exception);

    private async ValueTask<ReadResult> ReadFirstAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var result = await _input.ReadAsync(cancellation).ConfigureAwait(false);
            var buffer = result.Buffer;
            var end = result.IsCanceled ? 0 : BytesToRepair(buffer);
            _isDecided = end is not null || result.IsCompleted || buffer.Length > HeadBytesMax;
            if (end is long length and > 0)
            {
                var whole = buffer.Slice(0, length).ToArray();
                var headers = whole.AsSpan().IndexOf((byte)'\n') + 1;
                byte[] head = [.. whole.AsSpan(0, headers), .. "Content-Length: 0\r\n"u8, .. whole.AsSpan(headers)];
                _input.AdvanceTo(buffer.GetPosition(length));
                _head = new(head);
                return new(_head, isCanceled: false, isCompleted: false);
            }

            if (_isDecided)
            {
                return result;
            }

            _input.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    /// <summary>The length of the head. 0 if the request needs no repair, and null if more must be read.</summary>
    private static long? BytesToRepair(ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        if (reader.Length >= "POST ".Length && !reader.IsNext("POST "u8) && !reader.IsNext("PUT "u8))
        {
            return 0;
        }

        for (var isFirst = true; reader.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n'); isFirst = false)
        {
            line = line.EndsWith("\r"u8) ? line[..^1] : line;
            if (isFirst ? !line.EndsWith(" HTTP/1.0"u8) : IsAboutLength(line))
            {
                return 0;
            }

            if (line.IsEmpty)
            {
                return reader.Consumed;
            }
        }

        return null;
    }

    private static bool IsAboutLength(ReadOnlySpan<byte> line)
    {
        var name = line[..Math.Max(0, line.IndexOf((byte)':'))];
        return Ascii.EqualsIgnoreCase(name, "Content-Length"u8) || Ascii.EqualsIgnoreCase(name, "Transfer-Encoding"u8);
    }
}
