using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Concord.Admission;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Concord.Http;

/// <summary>
/// The thread that has received bytes also handles them, and the thread that has written bytes also sends them. Waking
/// another thread for each of these steps would cost more than a short call.
/// </summary>
public static class InlineSockets
{
    /// <summary>A client that never pauses would otherwise keep a thread of the pool for itself.</summary>
    private const int ReadsPerTurn = 16;

    /// <summary>
    /// So many reads after a pause count as one. They still count, because a slow system call looks like a pause.
    /// </summary>
    private const int PausedReadsPerRead = 16;

    /// <summary>
    /// During such a wait, the thread has almost certainly left the connection. A shorter wait proves nothing, because
    /// the same thread receives the next bytes meanwhile.
    /// </summary>
    internal static readonly TimeSpan Pause = TimeSpan.FromMicroseconds(50);

    public static void Configure(SocketTransportOptions sockets) => sockets.UnsafePreferInlineScheduling = true;

    /// <summary>A connection middleware that gives the thread back to the pool where that is necessary.</summary>
    public static ConnectionDelegate TakeTurns(ConnectionDelegate next) =>
        connection =>
        {
            var reader = new Reader(connection.Transport.Input, TimeProvider.System);
            connection.Features.Set(reader);
            connection.Transport = new Transport(reader, connection.Transport.Output);
            return next(connection);
        };

    /// <summary>
    /// Lets the thread that waits for all sockets read this connection too, while no other connection is busy. The
    /// reader of the connection must never block. This is true for HTTP/2, whose calls run on the pool.
    /// </summary>
    public static void ReadOnEventThreadWhenAlone(ConnectionContext connection) =>
        connection.Features.Get<Reader>()?.Socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;

    /// <summary>False if this version of .NET has no such switch. The pool then reads, as for other sockets.</summary>
    internal static bool TryReadOnEventThread(Socket socket, bool isOn)
    {
        try
        {
            PreferInlineCompletions(socket, isOn);
            return true;
        }
        catch (MissingMethodException)
        {
            return false;
        }
    }

    /// <summary>The public switch is for all sockets of the process, and some of their readers may block.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_PreferInlineCompletions")]
    private static extern void PreferInlineCompletions(Socket socket, bool value);

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    public sealed class Reader(PipeReader inner, TimeProvider time) : PipeReader
    {
        /// <summary>All servers of a process share the event thread.</summary>
        private static readonly BusyConnections Busy = new(TimeProvider.System);

        private readonly int _number = Busy.Add();
        private readonly ThreadTurn _turn = new(time);
        private int _weightedReads;
        private bool _wasAlone;

        /// <summary>Null if only the pool may read the connection.</summary>
        public Socket? Socket { get; set; }

        public override bool TryRead(out ReadResult result) => inner.TryRead(out result);

        [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            // The thread that cancels a read or ends a connection has other work, and it may hold a lock.
            var yields = true;
            try
            {
                var read = inner.ReadAsync(cancellationToken);
                var hasWaited = !read.IsCompleted;
                var began = time.GetTimestamp();
                var result = await read.ConfigureAwait(false);
                if (hasWaited)
                {
                    _turn.Begin();
                }

                // A read that has not waited can bring a full buffer, with thousands of short TLS records or lines.
                var isOver = CountRead(time.GetElapsedTime(began)) || (!hasWaited && _turn.IsOver);
                yields = result.IsCanceled || result.IsCompleted || isOver;
                ChooseThread();
                return result;
            }
            finally
            {
                if (yields)
                {
                    await Task.Yield();
                    _turn.Begin();
                }
            }
        }

        public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

        /// <summary>True if the connection has had its share of reads.</summary>
        private bool CountRead(TimeSpan waited)
        {
            _weightedReads += waited >= Pause ? 1 : PausedReadsPerRead;
            var isOver = _weightedReads >= ReadsPerTurn * PausedReadsPerRead;
            _weightedReads = isOver ? 0 : _weightedReads;
            return isOver;
        }

        /// <summary>There is one event thread for many processors, so busy connections must use the pool.</summary>
        private void ChooseThread()
        {
            var isAlone = Busy.ReadsAlone(_number);
            if (isAlone != _wasAlone && Socket is { } socket)
            {
                _wasAlone = isAlone;
                Socket = TryReadOnEventThread(socket, isAlone) ? socket : null;
            }
        }
    }
}
