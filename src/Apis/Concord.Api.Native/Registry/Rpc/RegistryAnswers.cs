using System.IO.Pipelines;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Store;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>
/// Counts long messages before they are copied to the buffers of the web server. A flush counts them too late, because
/// many calls may be copying megabytes at that time.
/// </summary>
internal static class RegistryAnswers
{
    /// <summary>Writes a message that followers share. A long one is written as fast as the client reads it.</summary>
    /// <exception cref="StoreException">There is no room for the message. Nothing was written.</exception>
    public static ValueTask<FlushResult> WriteAsync(
        PipeWriter output,
        ReadOnlyMemory<byte> message,
        RequestMemory? call,
        CancellationToken cancellation
    ) =>
        SharedMessage.TryHold(message, call)
            ? SharedMessage.WriteAsync(output, message, call, cancellation)
            : ValueTask.FromException<FlushResult>(NoRoom());

    private static StoreException NoRoom() =>
        new(StoreFailure.TooManyRequests, $"{MemoryBudget.ExhaustedMessage} A shorter list needs less.");
}
