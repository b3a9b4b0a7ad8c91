using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Concord.Admission;

namespace Concord.Gateway.Admission;

/// <summary>
/// Makes a connection that sends much wait for its turn. The web server keeps its thread while there is input, and a
/// body in chunks of one byte takes milliseconds for each buffer.
/// </summary>
internal sealed class InputInTurns(IDuplexPipe inner, FairScheduler scheduler, string address) : PipeReader, IDuplexPipe
{
    /// <summary>Most requests are much shorter, so they seldom wait.</summary>
    internal const int BytesPerTurn = 16 << 10;

    private readonly PipeReader _input = inner.Input;
    private ReadOnlySequence<byte> _given;

    // Both count from the first byte that is not consumed.
    private long _allowed = BytesPerTurn;
    private long _examined;

    public PipeReader Input => this;

    public PipeWriter Output => inner.Output;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var read = await _input.ReadAsync(cancellationToken).ConfigureAwait(false);
        if (read.Buffer.Length > _allowed && !read.IsCanceled)
        {
            // The buffer is read again, because it returns to its pool if the connection ends meanwhile.
            _input.AdvanceTo(read.Buffer.Start, read.Buffer.GetPosition(_examined));
            await scheduler.YieldAsync(address, CancellationToken.None).ConfigureAwait(false);
            read = await _input.ReadAsync(cancellationToken).ConfigureAwait(false);
            _allowed = read.Buffer.Length + BytesPerTurn;
        }

        _given = read.Buffer;
        return read;
    }

    public override bool TryRead(out ReadResult result)
    {
        var hasRead = _input.TryRead(out result);
        _given = result.Buffer;
        return hasRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!_given.IsEmpty)
        {
            _allowed -= _given.Slice(0, consumed).Length;
            (_examined, _given) = (_given.Slice(consumed, examined).Length, default);
        }

        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);
}
