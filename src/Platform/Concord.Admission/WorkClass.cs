namespace Concord.Admission;

/// <summary>What counts as one client of a scheduler.</summary>
public enum Fairness
{
    Address,

    /// <summary>The user, or the address of an anonymous client.</summary>
    User,

    /// <summary>The connection to an agent, because a local process can choose any loopback address.</summary>
    Connection,

    /// <summary>What the work is for: a service, a host, a mirror or a file.</summary>
    Target,
}

/// <summary>A kind of work with its own <see cref="FairScheduler"/>.</summary>
/// <param name="Name">The label in metrics.</param>
/// <param name="Concurrency">The number of permits.</param>
public sealed partial record WorkClass(string Name, int Concurrency, Fairness Fairness)
{
    /// <summary>The work keeps a thread busy, so it queues even if a permit is free.</summary>
    public bool IsCpuBound { get; init; }

    /// <summary>
    /// A client gets a permit only while it holds fewer than are free. This is for permits whose holder waits for its
    /// client, because round robin alone would make others wait until a stalled one times out.
    /// </summary>
    public bool KeepsHeadroom { get; init; }

    /// <summary>
    /// The work starts further work that no permit covers. So each permit is granted only once for each pass through
    /// the thread pool's queue, and what has begun comes first. The newest waiter is served next, because in a long
    /// queue the oldest one is about to give up.
    /// </summary>
    public bool IsArrival { get; init; }

    /// <summary>The longest wait for a permit. Null: as long as the caller stays.</summary>
    public TimeSpan? QueueTimeout { get; init; }

    /// <summary>How long work may go on if another client waits (<see cref="WorkDeadline"/>).</summary>
    public TimeSpan? WorkLimit { get; init; }

    /// <summary>The refusal of a request that would wait too long.</summary>
    public string BusyMessage { get; init; } = "Too many calls are waiting, so this server did not start this one.";
}
