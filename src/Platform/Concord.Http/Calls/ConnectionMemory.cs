using Concord.Admission;

namespace Concord.Http.Calls;

/// <summary>
/// Opens the accounts of an HTTP/2 connection. Each is a function that sets its size, and returns false if that does
/// not fit.
/// </summary>
public sealed class ConnectionMemory(AdmissionControl admission, ILogger<ConnectionMemory> logger)
{
    private readonly ConnectionsLog _log = new(logger);

    /// <summary>The responses that wait for the client.</summary>
    public Func<long, bool> OfResponses(string address) => Open(MemoryPool.Requests, address, _log.AnswerRefused);

    public Func<long, bool> OfStreams(string address) => Open(MemoryPool.Streams, address, _log.StreamsRefused);

    /// <summary>Large batches only save time, so a refusal is not logged.</summary>
    public Func<long, bool> OfBatches(string address) => Open(MemoryPool.Batches, address, null);

    private Func<long, bool> Open(MemoryPool pool, string address, Action<string, long, long>? refused)
    {
        var account = admission.Budget(pool).Open(address);
        return bytes =>
        {
            if (account.TryResize(bytes))
            {
                return true;
            }

            refused?.Invoke(address, account.Budget.Used, account.Budget.Limit);
            return false;
        };
    }
}
