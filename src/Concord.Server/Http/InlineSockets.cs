using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Concord.Server.Http;

/// <summary>
/// The thread that has received bytes also handles them, and the thread that has written bytes also sends them. Waking
/// another thread for each of these steps would cost more than a short call.
/// </summary>
internal static class InlineSockets
{
    /// <summary>A client that never pauses would otherwise keep a thread of the pool for itself.</summary>
    private const int ReadsPerTurn = 16;

    public static void Configure(SocketTransportOptions sockets) => sockets.UnsafePreferInlineScheduling = true;

    /// <summary>A connection middleware that gives the thread back to the pool where that is necessary.</summary>
    public static ConnectionDelegate TakeTurns(ConnectionDelegate next) =>
        connection =>
        {
            connection.Transport = new Transport(new Reader(connection.Transport.Input), connection.Transport.Output);
            return next(connection);
        };

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Reader(PipeReader inner) : PipeReader
    {
        private uint _reads;

        public override bool TryRead(out ReadResult result) => inner.TryRead(out result);

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            // The thread that cancels a read or ends a connection has other work, and it may hold a lock.
            var yields = true;
            try
            {
                var result = await inner.ReadAsync(cancellationToken).ConfigureAwait(false);
                yields = result.IsCanceled || result.IsCompleted || ++_reads % ReadsPerTurn == 0;
                return result;
            }
            finally
            {
                if (yields)
                {
                    await Task.Yield();
                }
            }
        }

        public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);
    }
}
