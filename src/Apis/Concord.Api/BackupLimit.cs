using Concord.Api.Errors;
using Grpc.Core;

namespace Concord.Api;

/// <summary>
/// Limits the backups that a member sends at the same time. Each keeps buffers and a list of all keys while it waits
/// for its client, and a job that hangs may be started again and again. Thread-safe.
/// </summary>
public sealed class BackupLimit
{
    public const int Most = 8;

    private int _running;

    /// <param name="send">Its argument is true if another backup was running already.</param>
    /// <exception cref="RpcException">Too many backups are being sent.</exception>
    public async Task RunAsync(Func<bool, Task> send)
    {
        try
        {
            var running = Interlocked.Increment(ref _running);
            if (running > Most)
            {
                throw AdministrationErrors.Make(
                    StatusCode.ResourceExhausted,
                    "too_many_requests",
                    $"This member is sending {Most} backups already, and that is the limit.",
                    "End the backups that hang, or ask another member."
                );
            }

            await send(running > 1).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }
}
