namespace Concord.Agent.Cache;

/// <summary>
/// Messages of the servers wait while a process reads slowly. A view may be withdrawn or forbidden meanwhile,
/// and a waiting message must not save it again. Messages do not say when they were sent. So a stream counts as behind
/// from a write that waits for its process until it has waited for the servers. Not thread-safe.
/// </summary>
internal sealed class StreamBacklog(AnswerStore store, TimeProvider time)
{
    /// <summary>The store never has this era. A later heartbeat saves the view, because its era differs.</summary>
    private const int NoEra = -1;

    /// <summary>Waiting messages arrive within a few round trips.</summary>
    private static readonly TimeSpan CatchUp = TimeSpan.FromSeconds(1);

    private TimeSpan _waitLeft;
    private long _passed = time.GetTimestamp();
    private long _deletions;

    /// <summary>Notes a message of the servers.</summary>
    /// <returns>The era of the answer store in which the message may be saved.</returns>
    public int Arrived()
    {
        var (era, deletions) = (store.Era, store.Deletions);
        _waitLeft -= time.GetElapsedTime(_passed);
        if (_waitLeft <= TimeSpan.Zero)
        {
            _deletions = deletions;
        }

        return _deletions == deletions ? era : NoEra;
    }

    /// <summary>Notes the write that passes the message on to the process.</summary>
    public async Task PassAsync(Task write)
    {
        if (!write.IsCompleted)
        {
            _waitLeft = CatchUp;
        }

        await write;
        _passed = time.GetTimestamp();
    }
}
