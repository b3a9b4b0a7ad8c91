using System.Buffers;
using System.IO.Pipelines;
using Concord.Admission;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Transport.Calls;

/// <summary>Counts the requests of a gRPC call. The bytes in the pipe are the bytes in memory.</summary>
/// <param name="client">The client of the scheduler that parses long requests.</param>
/// <param name="hold">Gets the bytes that a read returns, and how many of them are new. It charges them to the call,
/// and throws the program's refusal if they do not fit.</param>
/// <param name="isSingle">The method takes one message.</param>
public sealed class CountedPipe(
    PipeReader inner,
    string client,
    Action<long, long> hold,
    bool isSingle,
    FairScheduler? parsing
) : PipeReader, IRequestBodyPipeFeature
{
    /// <summary>Such a message has at most two thousand fields, which take less than a millisecond.</summary>
    private const uint BytesWithoutPermit = 4 << 10;

    private ReadOnlySequence<byte> _shown;
    private bool _hasWaitedForEnd;
    private Permit? _permit;
    private bool _isOver;
    private volatile bool _isWaiting;

    /// <summary>A read waits for the first byte of the next message.</summary>
    public bool IsWaitingForMessage => _isWaiting;

    /// <summary>The bytes that the next read shows again.</summary>
    public long LeftBytes { get; private set; }

    public PipeReader Reader => this;

    /// <summary>The call has ended. A read may still be running.</summary>
    public void End()
    {
        Volatile.Write(ref _isOver, true);
        ReleasePermit();
    }

    public override bool TryRead(out ReadResult result)
    {
        if (!inner.TryRead(out result))
        {
            return false;
        }

        Hold(result);
        if (NeedsPermit(result.Buffer))
        {
            // Only an asynchronous read can wait for a permit.
            AdvanceTo(result.Buffer.Start);
            result = default;
            return false;
        }

        return true;
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var read = inner.ReadAsync(cancellationToken);
        if (!read.IsCompletedSuccessfully)
        {
            return WaitAsync(read, cancellationToken);
        }

        var result = read.Result;
        if (LacksEnd(result) || NeedsPermit(result.Buffer))
        {
            return WaitAsync(new(result), cancellationToken);
        }

        Hold(result);
        return new(result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        ReleasePermit();

        // The web server must not be told that less was examined than before.
        examined = _hasWaitedForEnd ? _shown.End : examined;
        (LeftBytes, _shown) = (_shown.Slice(consumed).Length, default);
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

    /// <summary>Null until the first message is complete.</summary>
    private static (bool IsCompressed, bool HasMore, uint Length)? FirstMessage(ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        return
            reader.TryRead(out var flag) && reader.TryReadBigEndian(out int length) && (uint)length <= reader.Remaining
            ? (flag != 0, (uint)length < reader.Remaining, (uint)length)
            : null;
    }

    private static bool NeedsPermit(ReadOnlySequence<byte> buffer) =>
        FirstMessage(buffer) is { IsCompressed: true } or { Length: > BytesWithoutPermit };

    /// <summary>
    /// The framework would parse a single message at once, and keep it until the client ends the request. It can
    /// be a thousand times as large then, and it counts with that size only when its method begins.
    /// </summary>
    private bool LacksEnd(in ReadResult result) =>
        isSingle && !result.IsCompleted && !result.IsCanceled && FirstMessage(result.Buffer) is not null;

    private async ValueTask<ReadResult> WaitAsync(ValueTask<ReadResult> read, CancellationToken cancellation)
    {
        _isWaiting = !read.IsCompleted && LeftBytes == 0;
        var result = await read.ConfigureAwait(false);
        _isWaiting = false;
        Hold(result);
        while (LacksEnd(result))
        {
            var hasMore = FirstMessage(result.Buffer) is { HasMore: true };
            _hasWaitedForEnd = true;
            AdvanceTo(result.Buffer.Start);
            if (hasMore)
            {
                // The framework has the same error.
                throw new RpcException(new(StatusCode.Internal, "Additional data after the message received."));
            }

            result = await inner.ReadAsync(cancellation).ConfigureAwait(false);
            Hold(result);
        }

        if (parsing is not null && NeedsPermit(result.Buffer))
        {
            // A compressed message can also take megabytes that do not count yet. The reader advances
            // as soon as it has parsed the message, so no client can keep the permit.
            KeepPermit(await parsing.AcquireAsync(client, CancellationToken.None).ConfigureAwait(false));
        }

        return result;
    }

    /// <summary>The call may have ended during the wait. Its bytes may belong to another call by now.</summary>
    private void KeepPermit(Permit permit)
    {
        Interlocked.Exchange(ref _permit, permit);
        if (Volatile.Read(ref _isOver))
        {
            ReleasePermit();
            throw new OperationCanceledException("The call has ended.");
        }
    }

    private void ReleasePermit() => Interlocked.Exchange(ref _permit, null)?.Dispose();

    private void Hold(in ReadResult result)
    {
        _shown = result.Buffer;
        hold(_shown.Length, _shown.Length - LeftBytes);
    }
}
