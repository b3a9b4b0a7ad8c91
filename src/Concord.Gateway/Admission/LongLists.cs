using System.Buffers.Binary;
using Concord.Admission;

namespace Concord.Gateway.Admission;

/// <summary>
/// Lets the gateway receive only a few long lists of instances at the same time. A list counts only when it is
/// complete, and all services get theirs at once after a start or a lost connection. Thread-safe.
/// </summary>
/// <param name="messageBytes">See <see cref="Capacity.MessageBytes"/>.</param>
internal sealed class LongLists(AdmissionControl admission, int messageBytes)
{
    /// <summary>The first window of a stream. A shorter message arrives even if nobody reads it.</summary>
    internal const int ShortBytes = 64 << 10;

    /// <summary>Lists up to this length have their own class, so they never wait for very large services.</summary>
    internal const int UsualBytes = 1 << 20;

    private const string Watch = "/concord.v1.Registry/Watch";

    private readonly FairScheduler _usual = admission.Scheduler(WorkClass.GatewayList(messageBytes));
    private readonly FairScheduler _long = admission.Scheduler(WorkClass.GatewayLongList(messageBytes));

    public HttpMessageHandler Wrap(HttpMessageHandler inner) => new Handler(this, inner);

    /// <param name="inner">The messages of one call, each with the prefix of gRPC.</param>
    internal Stream Wrap(Stream inner) => new Body(this, inner);

    private sealed class Handler(LongLists all, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (request.RequestUri!.AbsolutePath == Watch)
            {
                var body = await response.Content.ReadAsStreamAsync(CancellationToken.None).ConfigureAwait(false);
                var content = new StreamContent(all.Wrap(body));
                foreach (var (name, values) in response.Content.Headers.NonValidated)
                {
                    content.Headers.TryAddWithoutValidation(name, values);
                }

                response.Content = content;
            }

            return response;
        }
    }

    /// <summary>A message keeps its permit until the next read, so also while it is parsed.</summary>
    private sealed class Body(LongLists all, Stream inner) : Stream
    {
        /// <summary>A flag, and the length of the message.</summary>
        private readonly byte[] _prefix = new byte[1 + sizeof(uint)];
        private int _prefixRead;
        private long _left;
        private Permit? _permit;
        private volatile bool _isDisposed;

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
            if (_left == 0)
            {
                Release();
            }

            var most = (int)Math.Min(buffer.Length, _left > 0 ? _left : _prefix.Length - _prefixRead);
            var read = await inner.ReadAsync(buffer[..most], cancellationToken).ConfigureAwait(false);
            if (_left > 0)
            {
                _left -= read;
                return read;
            }

            buffer[..read].CopyTo(_prefix.AsMemory(_prefixRead));
            if ((_prefixRead += read) == _prefix.Length)
            {
                // The gRPC library takes the memory for a message as soon as it has the prefix.
                (_prefixRead, _left) = (0, BinaryPrimitives.ReadUInt32BigEndian(_prefix.AsSpan(1)));
                if (_left > ShortBytes)
                {
                    await AcquireAsync(_left > UsualBytes ? all._long : all._usual, cancellationToken)
                        .ConfigureAwait(false);
                }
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
                _isDisposed = true;
                Release();
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        private async Task AcquireAsync(FairScheduler scheduler, CancellationToken cancellation)
        {
            // A service has one message at a time, so the order of arrival is fair.
            Interlocked.Exchange(ref _permit, await scheduler.AcquireAsync("", cancellation).ConfigureAwait(false));
            if (_isDisposed)
            {
                // The call has ended meanwhile, so nothing else would return the permit.
                Release();
                throw new OperationCanceledException("The call has ended.");
            }
        }

        private void Release() => Interlocked.Exchange(ref _permit, null)?.Dispose();
    }
}
