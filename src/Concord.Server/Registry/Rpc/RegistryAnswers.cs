using System.IO.Pipelines;
using Concord.Server.Calls;
using Concord.Server.Http.Grpc;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Server.Registry.Rpc;

/// <summary>
/// Counts long messages before they are copied to the buffers of the web server. A flush counts them too late, because
/// many calls may be copying megabytes at that time.
/// </summary>
internal static class RegistryAnswers
{
    /// <exception cref="StoreException">There is no room for the encoded answer.</exception>
    public static T Counted<T>(T answer, CallReservation? call)
        where T : IMessage =>
        call?.TryHoldAnswer(LeanCall.PrefixBytes + answer.CalculateSize()) == false ? throw NoRoom() : answer;

    /// <summary>Writes a message that followers share. A long one is written as fast as the client reads it.</summary>
    /// <exception cref="StoreException">There is no room for the message. Nothing was written.</exception>
    public static ValueTask<FlushResult> WriteAsync(
        PipeWriter output,
        ReadOnlyMemory<byte> message,
        CallReservation? call,
        CancellationToken cancellation
    ) =>
        message.Length <= LeanCall.PartBytes
            ? output.WriteAsync(message, cancellation)
            : WritePartsAsync(output, message, call, cancellation);

    private static async ValueTask<FlushResult> WritePartsAsync(
        PipeWriter output,
        ReadOnlyMemory<byte> message,
        CallReservation? call,
        CancellationToken cancellation
    )
    {
        // All of it counts, because a slow client keeps the message when the view has a newer one.
        if (call?.TryHoldAnswer(message.Length) == false)
        {
            throw NoRoom();
        }

        try
        {
            // The flush of a longer part would replace that count.
            FlushResult result = default;
            for (var at = 0; at < message.Length && !result.IsCompleted; at += LeanCall.SmallBytes)
            {
                var part = message.Slice(at, Math.Min(LeanCall.SmallBytes, message.Length - at));
                result = await output.WriteAsync(part, cancellation);
            }

            return result;
        }
        finally
        {
            call?.TryHoldAnswer(0);
        }
    }

    private static StoreException NoRoom() =>
        new(StoreFailure.TooManyRequests, $"{CallGate.Message} A shorter list needs less.");
}
