using System.IO.Pipelines;
using Concord.Admission;
using Concord.Http.Grpc;
using Concord.Store;

namespace Concord.Http.Calls;

/// <summary>
/// Writes a message that many followers get at the same moment. A long one counts once for all of them. Each follower
/// has a copy of only one part at a time, which is no larger than a short message.
/// </summary>
public static class SharedMessage
{
    /// <summary>
    /// False if there is no room. All of it counts, because a slow client keeps the message when the view has a newer
    /// one.
    /// </summary>
    public static bool TryHold(ReadOnlyMemory<byte> message, RequestMemory? call) =>
        message.Length <= LeanCall.SmallBytes || call?.TryHoldShared(message) != false;

    /// <summary>As <see cref="TryHold"/>, but it throws the refusal.</summary>
    public static void Hold(ReadOnlyMemory<byte> message, RequestMemory? call)
    {
        if (!TryHold(message, call))
        {
            throw StoreException.Overloaded(MemoryBudget.ExhaustedMessage);
        }
    }

    /// <summary>Call it after <see cref="TryHold"/>. A long message is written as fast as it is read.</summary>
    public static ValueTask<FlushResult> WriteAsync(
        PipeWriter output,
        ReadOnlyMemory<byte> message,
        RequestMemory? call,
        CancellationToken cancellation
    ) =>
        message.Length <= LeanCall.SmallBytes
            ? output.WriteAsync(message, cancellation)
            : WritePartsAsync(output, message, call, cancellation);

    private static async ValueTask<FlushResult> WritePartsAsync(
        PipeWriter output,
        ReadOnlyMemory<byte> message,
        RequestMemory? call,
        CancellationToken cancellation
    )
    {
        try
        {
            // The flush of a longer part would count for each follower. So a prefix that is written goes alone.
            var result = output is { CanGetUnflushedBytes: true, UnflushedBytes: > 0 }
                ? await output.FlushAsync(cancellation)
                : default;
            for (var at = 0; at < message.Length && !result.IsCompleted; at += LeanCall.SmallBytes)
            {
                var part = message.Slice(at, Math.Min(LeanCall.SmallBytes, message.Length - at));
                result = await output.WriteAsync(part, cancellation);
            }

            return result;
        }
        finally
        {
            call?.DropShared();
            call?.TryHoldAnswer(0);
        }
    }
}
