using System.Buffers;
using System.IO.Pipelines;

namespace Concord.Http.Calls;

/// <summary>
/// Follows the records of a client, to notice that it begins a second handshake in TLS 1.2. The TLS library refuses
/// that handshake only when its first message is complete. Until then it keeps up to 170 KiB that nothing counts.
/// </summary>
public sealed class Tls12Records
{
    private const byte CipherChange = 20;
    private const byte Handshake = 22;

    /// <summary>The type, the version, and the length in two bytes.</summary>
    private const int HeaderBytes = 5;

    private int _headerRead;
    private int _left;
    private bool _isEncrypted;
    private int _encryptedHandshakes;
    private bool _isData;
    private bool _hasWholeData;
    private bool _hasText;

    /// <summary>The first handshake has only one encrypted record, its last one.</summary>
    public bool HasSecondHandshake => _encryptedHandshakes > 1;

    /// <summary>
    /// The library has got a whole record after the handshake, and has returned no text. This happens if the second
    /// handshake begins within the last record of the first one.
    /// </summary>
    public bool IsStuck => _hasWholeData && !_hasText;

    /// <summary>The TLS library gets these bytes.</summary>
    public void Follow(ReadOnlySequence<byte> bytes)
    {
        for (var reader = new SequenceReader<byte>(bytes); !reader.End; )
        {
            if (_headerRead < HeaderBytes && reader.TryRead(out var next))
            {
                ReadHeader(next);
            }
            else
            {
                var skipped = (int)Math.Min(_left, reader.Remaining);
                reader.Advance(skipped);
                _left -= skipped;
            }

            if (_headerRead == HeaderBytes && _left == 0)
            {
                _headerRead = 0;
                _hasWholeData |= _isData;
            }
        }
    }

    /// <summary>Wraps the decrypted side of the connection, to learn when it has returned text.</summary>
    public IDuplexPipe Observe(IDuplexPipe decrypted) => new Decrypted(decrypted, this);

    private void ReadHeader(byte next)
    {
        if (_headerRead == 0)
        {
            _isData = _encryptedHandshakes > 0;
            _encryptedHandshakes += _isEncrypted && next == Handshake ? 1 : 0;
            _isEncrypted |= next == CipherChange;
        }
        else if (_headerRead >= HeaderBytes - sizeof(ushort))
        {
            _left = (_left << 8) | next;
        }

        _headerRead++;
    }

    private sealed class Decrypted(IDuplexPipe inner, Tls12Records records) : PipeReader, IDuplexPipe
    {
        private readonly PipeReader _input = inner.Input;

        public PipeReader Input => this;

        public PipeWriter Output => inner.Output;

        public override bool TryRead(out ReadResult result) => _input.TryRead(out result);

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            records._hasText ? _input.ReadAsync(cancellationToken) : ReadFirstAsync(cancellationToken);

        public override void AdvanceTo(SequencePosition consumed) => _input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            _input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => _input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => _input.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => _input.CompleteAsync(exception);

        private async ValueTask<ReadResult> ReadFirstAsync(CancellationToken cancellation)
        {
            var result = await _input.ReadAsync(cancellation).ConfigureAwait(false);
            records._hasText = !result.Buffer.IsEmpty;
            return result;
        }
    }
}
