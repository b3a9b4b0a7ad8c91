using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Concord.Http;

/// <summary>
/// Shows a connection of HTTP/1 only a few new bytes with each read. The web server parses all chunks of a read at
/// once, and a full buffer can have ten thousand. <see cref="InlineSockets"/> can end a turn only between two reads.
/// </summary>
public sealed class ShortReads(IDuplexPipe inner) : PipeReader, IDuplexPipe
{
    /// <summary>The web server receives this much from a socket at once, so most reads stay as they are.</summary>
    public const int NewBytesMax = 4 << 10;

    private readonly PipeReader _input = inner.Input;
    private ReadOnlySequence<byte> _shown;
    private long _lengthMax = NewBytesMax;

    public PipeReader Input => this;

    public PipeWriter Output => inner.Output;

    public override bool TryRead(out ReadResult result)
    {
        var hasRead = _input.TryRead(out result);
        result = hasRead ? Show(result) : default;
        return hasRead;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var read = _input.ReadAsync(cancellationToken);
        var hasWaited = !read.IsCompleted;
        var result = await read.ConfigureAwait(false);
        if (hasWaited && result.Buffer.Length >= NewBytesMax / 2)
        {
            // The socket may have much more. Its thread would bring one part after another, each with a new turn.
            await Task.Yield();
        }

        return Show(result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        // A long header is consumed only when it is complete, so the bytes that were examined do not count.
        var left = _shown.Slice(consumed).Length;
        _lengthMax = left + Math.Max(0, NewBytesMax - _shown.Slice(examined).Length);
        _shown = default;
        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _input.CompleteAsync(exception);

    private ReadResult Show(ReadResult result)
    {
        var isWhole = result.Buffer.Length <= _lengthMax;
        _shown = isWhole ? result.Buffer : result.Buffer.Slice(0, _lengthMax);
        return new(_shown, result.IsCanceled, result.IsCompleted && isWhole);
    }
}
