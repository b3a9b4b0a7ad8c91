using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Concord.Agent.Forwarding;

/// <summary>
/// Shows whether the socket of a process takes its bytes. While it does not, Kestrel keeps the answers of ended calls
/// too, and only closing the connection frees them.
/// </summary>
/// <param name="close">Ends the connection.</param>
internal sealed class SocketOutput(PipeWriter inner, Action close, TimeProvider time) : PipeWriter
{
    private volatile Flush _last = new(Task.CompletedTask, 0);

    /// <summary>Ends when the socket has taken the bytes so far, or is closed.</summary>
    public Task Sent => _last.Done;

    /// <summary>How long the present bytes have waited for the socket.</summary>
    public TimeSpan Waited =>
        _last is { Done.IsCompleted: false } flush ? time.GetElapsedTime(flush.Since) : TimeSpan.Zero;

    public static ConnectionDelegate Wrap(ConnectionDelegate next) =>
        connection =>
        {
            var output = new SocketOutput(connection.Transport.Output, connection.Abort, TimeProvider.System);
            connection.Features.Set(output);
            connection.Transport = new Transport(connection.Transport.Input, output);
            return next(connection);
        };

    public void Close() => close();

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        var flushing = inner.FlushAsync(cancellationToken);
        if (flushing.IsCompleted)
        {
            return flushing;
        }

        var done = flushing.AsTask();
        _last = new(done, time.GetTimestamp());
        return new(done);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

    public override void Advance(int bytes) => inner.Advance(bytes);

    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    private sealed record Flush(Task Done, long Since);

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
