using System.Collections.Concurrent;

namespace Concord.Admission;

/// <summary>
/// Owns the schedulers and memory budgets of a process, and hands them out by name (design 0028). Thread-safe.
/// </summary>
/// <param name="refusal">Turns the message of a refusal into the exception that this program's APIs report.</param>
public sealed class AdmissionControl(TimeProvider time, Func<string, Exception> refusal)
{
    private readonly ConcurrentDictionary<string, FairScheduler> _schedulers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, MemoryBudget> _budgets = new(StringComparer.Ordinal);
    private int _heapShortages;

    /// <summary>Runs the dispatchers of CPU-bound work.</summary>
    public IWorkerPool Workers { get; init; } = new ThreadPoolWorkers();

    internal TimeProvider Time => time;

    internal int HeapShortages => Volatile.Read(ref _heapShortages);

    internal IEnumerable<FairScheduler> Schedulers => _schedulers.Values;

    internal IEnumerable<MemoryBudget> Budgets => _budgets.Values.SelectMany(static budget => budget.WithCache());

    /// <summary>The scheduler of a work class. The first call with a name creates it.</summary>
    public FairScheduler Scheduler(WorkClass work) =>
        _schedulers.TryGetValue(work.Name, out var known) ? known : _schedulers.GetOrAdd(work.Name, Partition(work));

    /// <summary>A further scheduler, for a limit that each connection or service has. It has no metrics.</summary>
    public FairScheduler Partition(WorkClass work) => new(work, this);

    /// <summary>The budget of a pool. The first call with a name creates it.</summary>
    public MemoryBudget Budget(MemoryPool pool) =>
        _budgets.GetOrAdd(
            pool.Name,
            static (name, pool) => new(name, pool.Limit) { ShareRatio = pool.ShareRatio },
            pool
        );

    /// <summary>Ends running work that has a work limit, at its next <see cref="WorkDeadline.Check"/>.</summary>
    public void ReportHeapShortage() => Interlocked.Increment(ref _heapShortages);

    internal Exception Refusal(string message) => refusal(message);
}
