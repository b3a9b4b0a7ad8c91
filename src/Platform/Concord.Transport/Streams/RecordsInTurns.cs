using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Concord.Transport.Streams;

/// <summary>
/// The input of the TLS library. A connection waits for its turn after a few records. The library works on all records
/// of a read at once, and a read can have hundreds. The shortest take longest, because each can change the keys.
/// </summary>
/// <remarks>The reader must not examine more than it consumes, as a stream does.</remarks>
/// <param name="waitForTurn">Completes when other connections have had their turns.</param>
public sealed class RecordsInTurns(IDuplexPipe inner, Func<Task> waitForTurn) : PipeReader, IDuplexPipe
{
    /// <summary>So many changes of the keys take almost a millisecond.</summary>
    public const int RecordsPerTurn = 32;

    /// <summary>The type, the version, and the length in two bytes.</summary>
    private const int HeaderBytes = 5;

    private readonly PipeReader _input = inner.Input;
    private ReadOnlySequence<byte> _shown;

    /// <summary>The bytes that were followed and are not consumed yet.</summary>
    private long _allowed;
    private int _records;
    private int _headerRead;
    private int _left;

    public PipeReader Input => this;

    public PipeWriter Output => inner.Output;

    private bool IsTurnOver => _records == RecordsPerTurn && _allowed == 0;

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        if (IsTurnOver || !_input.TryRead(out result))
        {
            return false;
        }

        result = Show(result);
        return true;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (IsTurnOver)
        {
            await waitForTurn().ConfigureAwait(false);
            _records = 0;
        }

        return Show(await _input.ReadAsync(cancellationToken).ConfigureAwait(false));
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!_shown.IsEmpty)
        {
            _allowed -= _shown.Slice(0, consumed).Length;
            _shown = default;
        }

        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => _input.CompleteAsync(exception);

    private ReadResult Show(ReadResult result)
    {
        var reader = new SequenceReader<byte>(result.Buffer.Slice(_allowed));
        while (!reader.End && _records < RecordsPerTurn)
        {
            if (_headerRead < HeaderBytes && reader.TryRead(out var next))
            {
                _left = ++_headerRead > HeaderBytes - sizeof(ushort) ? (_left << 8) | next : 0;
            }
            else
            {
                var skipped = (int)Math.Min(_left, reader.Remaining);
                reader.Advance(skipped);
                _left -= skipped;
            }

            if (_headerRead == HeaderBytes && _left == 0)
            {
                (_headerRead, _records) = (0, _records + 1);
            }
        }

        _allowed += reader.Consumed;
        _shown = result.Buffer.Slice(0, _allowed);
        return new(_shown, result.IsCanceled, result.IsCompleted && reader.End);
    }
}
