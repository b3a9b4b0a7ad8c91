using System.Buffers.Binary;
using Concord.Admission;

namespace Concord.Transport.Calls;

/// <summary>
/// Lets a gRPC client receive only a few long messages of the servers at the same time. After a start or a lost
/// connection, all streams get their views at once, and nothing counts a message before it is parsed. A message that
/// waits for its permit stays in the HTTP/2 window of its stream. Thread-safe.
/// </summary>
public abstract class AnswerThrottle(TimeProvider time)
{
    /// <summary>The first window of a stream. A shorter message arrives even if nobody reads it.</summary>
    public const int ShortBytes = 64 << 10;

    /// <summary>Longer messages have a work class of their own, so that usual ones never wait for them.</summary>
    public const int UsualBytes = 1 << 20;

    /// <summary>A server that freezes within a message must not delay the messages of the other servers.</summary>
    public static readonly TimeSpan PermitTimeLimit = TimeSpan.FromSeconds(2);

    public HttpMessageHandler Wrap(HttpMessageHandler inner) => new Handler(this, inner);

    /// <param name="inner">The messages of one call, each with the prefix of gRPC.</param>
    internal Stream Wrap(Stream inner) => new Body(this, inner, time);

    /// <summary>Waits until a message may be received. It holds the permit until its last byte is read.</summary>
    /// <param name="earlierBytes">The length of all earlier messages of the same call.</param>
    /// <returns>Null if the message needs no permit.</returns>
    protected abstract ValueTask<Permit?> AcquireAsync(long bytes, long earlierBytes, CancellationToken cancellation);

    private sealed class Handler(AnswerThrottle throttle, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            var body = await response.Content.ReadAsStreamAsync(CancellationToken.None).ConfigureAwait(false);
            var content = new StreamContent(throttle.Wrap(body));
            foreach (var (name, values) in response.Content.Headers.NonValidated)
            {
                content.Headers.TryAddWithoutValidation(name, values);
            }

            response.Content = content;
            return response;
        }
    }

    private sealed class Body(AnswerThrottle throttle, Stream inner, TimeProvider time) : Stream
    {
        /// <summary>A flag, and the length of the message.</summary>
        private readonly byte[] _prefix = new byte[1 + sizeof(uint)];
        private readonly Lock _lock = new();
        private (Permit Permit, ITimer TimeLimit)? _held;
        private bool _isDisposed;
        private int _prefixRead;
        private long _left;
        private long _earlierBytes;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            var most = (int)Math.Min(buffer.Length, _left > 0 ? _left : _prefix.Length - _prefixRead);
            int read;
            try
            {
                read = await inner.ReadAsync(buffer[..most], cancellationToken).ConfigureAwait(false);
            }
            catch (IOException error) when (cancellationToken.IsCancellationRequested)
            {
                // This process has ended the call itself. The client would blame the server, and move on to another.
                throw new OperationCanceledException("The call has ended.", error, cancellationToken);
            }

            if (_left > 0)
            {
                // The next read would be too late for this, because it may wait for a process that has stalled.
                if ((_left -= read) == 0)
                {
                    Release();
                }

                return read;
            }

            buffer[..read].CopyTo(_prefix.AsMemory(_prefixRead));
            if ((_prefixRead += read) == _prefix.Length)
            {
                // The gRPC library takes the memory for a message as soon as it has the prefix.
                (_prefixRead, _left) = (0, BinaryPrimitives.ReadUInt32BigEndian(_prefix.AsSpan(1)));
                if (
                    await throttle.AcquireAsync(_left, _earlierBytes, cancellationToken).ConfigureAwait(false) is
                    { } permit
                )
                {
                    Hold(permit);
                }

                _earlierBytes += _left;
            }

            return read;
        }

        public override Task<int> ReadAsync(
            byte[] buffer,
            int offset,
            int count,
            CancellationToken cancellationToken
        ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Flush() { }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                lock (_lock)
                {
                    _isDisposed = true;
                }

                Release();
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        private void Hold(Permit permit)
        {
            lock (_lock)
            {
                if (!_isDisposed)
                {
                    _held = (
                        permit,
                        time.CreateTimer(_ => permit.Dispose(), null, PermitTimeLimit, Timeout.InfiniteTimeSpan)
                    );
                    return;
                }
            }

            // The call has ended during the wait.
            permit.Dispose();
        }

        private void Release()
        {
            lock (_lock)
            {
                _held?.TimeLimit.Dispose();
                _held?.Permit.Dispose();
                _held = null;
            }
        }
    }
}
