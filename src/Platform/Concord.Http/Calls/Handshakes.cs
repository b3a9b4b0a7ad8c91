using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using Concord.Admission;
using Concord.Transport;
using Concord.Transport.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Http.Calls;

/// <summary>
/// Limits the memory of TLS handshakes with clients. The TLS library takes it outside of the heap, as much as the
/// client announces, and it keeps parts of a long handshake as long as the connection exists.
/// </summary>
public sealed class Handshakes(AdmissionControl admission, TimeProvider time, ILogger<Handshakes> logger)
{
    /// <summary>A client sends about 2 KiB, and twice that if it has to offer another key.</summary>
    private const int SentMax = 16 << 10;

    /// <summary>The same with room for a long chain of certificates.</summary>
    private const int SentWithCertificatesMax = 64 << 10;

    /// <summary>The limit of connections provides for a chain of three or four usual certificates.</summary>
    private const int UsualCertificateBytes = 64 << 10;

    private readonly ConnectionsLog _log = new(logger);
    private readonly FairScheduler _input = admission.Scheduler(WorkClass.ConnectionInput);
    private readonly MemoryBudget _requests = admission.Budget(MemoryPool.Requests);

    public FairScheduler InProgress { get; } = admission.Scheduler(WorkClass.TlsHandshake);

    /// <summary>For handshakes beyond <see cref="SentMax"/>.</summary>
    public FairScheduler OfLong { get; } = admission.Scheduler(WorkClass.LongTlsHandshake);

    public FairScheduler Scheduler { get; } = admission.Scheduler(WorkClass.ClientCertificate);

    /// <summary>The connection middleware before TLS.</summary>
    public async Task LimitAsync(ConnectionDelegate next, ConnectionContext connection, bool demandsCertificate)
    {
        var address = ClientAddress.Of((connection.RemoteEndPoint as IPEndPoint)?.Address);
        var most = demandsCertificate ? SentWithCertificatesMax : SentMax;
        var records = new RecordsInTurns(connection.Transport, () =>
            _input.YieldAsync(address, CancellationToken.None).AsTask()
        );
        var handshake = new Handshake(records, address, most, this)
        {
            Closed = connection.ConnectionClosed,
            Scheduler = demandsCertificate ? Scheduler : null,
        };
        connection.Transport = handshake;
        connection.Features.Set(handshake);
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            End(connection);
            handshake.Certificates?.Dispose();
        }
    }

    /// <summary>Counts the certificates of a client until its connection ends. False if there is no room.</summary>
    public bool TryKeepCertificates(ConnectionContext connection, long bytes)
    {
        if (bytes <= UsualCertificateBytes)
        {
            return true;
        }

        var handshake = connection.Features.Get<Handshake>()!;
        handshake.Certificates ??= _requests.Open(handshake.Address);
        if (handshake.Certificates.TryResize(bytes - UsualCertificateBytes))
        {
            return true;
        }

        _log.CertificatesRefused(handshake.Address, bytes, _requests.Used, _requests.Limit);
        return false;
    }

    /// <inheritdoc cref="HandshakePermit.AcquireAsync"/>
    public async ValueTask BeginAsync(ConnectionContext connection, CancellationToken cancellation)
    {
        await HandshakePermit.AcquireAsync(InProgress, connection, time, cancellation).ConfigureAwait(false);
        connection.Features.Get<Handshake>()!.IsAdmitted = true;
    }

    /// <summary>Call this last before the TLS library begins. Its first bytes may have certificates.</summary>
    public static Task WaitForTurnAsync(ConnectionContext connection) =>
        connection.Features.Get<Handshake>()!.AcquirePermitAsync();

    /// <summary>The connection middleware after TLS.</summary>
    public static Task ServeAsync(ConnectionDelegate next, ConnectionContext connection)
    {
        End(connection);
        var handshake = connection.Features.Get<Handshake>()!;
        if (connection.Features.Get<ITlsHandshakeFeature>()?.Protocol >= SslProtocols.Tls13)
        {
            // This version has no second handshake.
            handshake.Records = null;
        }
        else
        {
            connection.Transport = handshake.Records!.Observe(connection.Transport);
        }

        return handshake.Records is { HasSecondHandshake: true } ? Task.CompletedTask : next(connection);
    }

    /// <summary>The handshake has succeeded or failed.</summary>
    private static void End(ConnectionContext connection)
    {
        var handshake = connection.Features.Get<Handshake>()!;
        handshake.ReleasePermit();
        handshake.LongPermit?.Dispose();
        HandshakePermit.Release(connection);
        (handshake.IsAdmitted, handshake.IsOver) = (false, true);
    }

    /// <summary>
    /// Shows only the first bytes until the handshake is over. A request that follows the handshake at once does not
    /// count, because the handshake never asks for it.
    /// </summary>
    private sealed class Handshake(IDuplexPipe inner, string address, int most, Handshakes owner)
        : PipeReader,
            IDuplexPipe
    {
        private readonly PipeReader _input = inner.Input;
        private ReadOnlySequence<byte> _shown;
        private long _read;
        private Permit? _permit;

        public string Address => address;

        public bool IsAdmitted { get; set; }

        public CancellationToken Closed { get; init; }

        /// <summary>Null if the client sends no certificate.</summary>
        public FairScheduler? Scheduler { get; init; }

        public Permit? LongPermit { get; private set; }

        public bool IsOver { get; set; }

        /// <summary>Null for usual certificates.</summary>
        public MemoryAccount? Certificates { get; set; }

        /// <summary>Null if the client cannot begin a second handshake.</summary>
        public Tls12Records? Records { get; set; } = new();

        public PipeReader Input => this;

        public PipeWriter Output => inner.Output;

        /// <summary>The library does no work before the handshake is admitted, so it needs no permit.</summary>
        public async Task AcquirePermitAsync()
        {
            if (Scheduler is not null && IsAdmitted)
            {
                _permit ??= await Scheduler.AcquireAsync(address, CancellationToken.None).ConfigureAwait(false);
            }
        }

        /// <summary>Call this before each wait. The writes of a handshake are too short to wait.</summary>
        public void ReleasePermit() => Interlocked.Exchange(ref _permit, null)?.Dispose();

        public override bool TryRead(out ReadResult result)
        {
            result = default;
            return Records is null && _input.TryRead(out result);
        }

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            Records is null ? _input.ReadAsync(cancellationToken)
            : IsOver ? ReadLaterAsync(Records, cancellationToken)
            : ReadFirstAsync(cancellationToken);

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            if (!_shown.IsEmpty)
            {
                var taken = _shown.Slice(_shown.Start, consumed);
                _read += taken.Length;
                Records?.Follow(taken);
                _shown = default;
            }

            _input.AdvanceTo(consumed, examined);
            if (IsOver && Records is { HasSecondHandshake: true })
            {
                // The read fails, so the TLS library does not get these bytes.
                throw SecondHandshake();
            }
        }

        public override void CancelPendingRead() => _input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => _input.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => _input.CompleteAsync(exception);

        private static IOException SecondHandshake() => new("The client has begun a second handshake.");

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        private async ValueTask<ReadResult> ReadLaterAsync(Tls12Records records, CancellationToken cancellation)
        {
            if (records.IsStuck)
            {
                throw SecondHandshake();
            }

            var result = await _input.ReadAsync(cancellation).ConfigureAwait(false);
            _shown = result.Buffer;
            return result;
        }

        private async ValueTask<ReadResult> ReadFirstAsync(CancellationToken cancellation)
        {
            if (_read >= most)
            {
                owner._log.HandshakeTooLong(address, most);
                throw new IOException("The handshake is too long.");
            }

            if (_read >= SentMax && LongPermit is null)
            {
                ReleasePermit();
                using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Closed);
                LongPermit = await owner.OfLong.AcquireAsync(address, waiting.Token).ConfigureAwait(false);
            }

            var read = _input.ReadAsync(cancellation);
            if (!read.IsCompleted)
            {
                ReleasePermit();
            }

            var result = await read.ConfigureAwait(false);
            await AcquirePermitAsync().ConfigureAwait(false);
            _shown = result.Buffer.Slice(
                0,
                Math.Min(result.Buffer.Length, (LongPermit is null ? SentMax : most) - _read)
            );
            return new(_shown, result.IsCanceled, result.IsCompleted && _shown.Length == result.Buffer.Length);
        }
    }
}
