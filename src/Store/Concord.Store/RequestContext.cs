using Concord.Admission;
using Concord.Mvcc.Auth;

namespace Concord.Store;

/// <summary>What a feature knows about the request that it serves, whichever protocol has brought it.</summary>
public sealed class RequestContext(AdmissionControl admission) : IDisposable
{
    private Permit? _permit;

    /// <summary>The user. Null while access control is off.</summary>
    public Caller? Caller { get; init; }

    /// <summary>The address of the client.</summary>
    public string Address { get; init; } = "";

    /// <summary>A person waits for a web page, which shows this server's state at once if there is no leader.</summary>
    public bool IsForPage { get; init; }

    /// <summary>The member could not catch up with a leader, so the answer comes from its own state.</summary>
    public bool IsBehind { get; set; }

    /// <summary>A change of configuration is committed, so no error may say that nothing was written.</summary>
    public bool HasWritten { get; set; }

    /// <summary>Cancelled when the client has gone. A protocol with deadlines sets it before any work.</summary>
    public CancellationToken Cancellation { get; set; }

    /// <summary>
    /// For large lists. The transport owns the account, and empties it when it has charged the response. Null if the
    /// request is not counted.
    /// </summary>
    public MemoryAccount? Memory { get; init; }

    /// <summary>The work class that the endpoint declares.</summary>
    public WorkClass? Work { get; init; }

    /// <summary>Covers the cancellation and all permits that were acquired through this context.</summary>
    public WorkDeadline Deadline => field ??= new(Cancellation);

    /// <summary>
    /// Acquires the permit of <see cref="Work"/>, unless it is held. Call it after any wait for a leader, and before
    /// taking a view: a queued request must hold neither a permit nor old values.
    /// </summary>
    /// <exception cref="StoreException">The queue is too slow.</exception>
    public async ValueTask AdmitAsync()
    {
        if (Work is not null)
        {
            _permit ??= await AcquireAsync(Work).ConfigureAwait(false);
        }
    }

    /// <summary>Ends <see cref="AdmitAsync"/>. Call it before waiting for the client or for a change.</summary>
    public void ReleasePermit() => Interlocked.Exchange(ref _permit, null)?.Dispose();

    /// <exception cref="StoreException">The queue is too slow.</exception>
    public async ValueTask<Permit> AcquireAsync(WorkClass work)
    {
        var client = work.Fairness == Fairness.User ? Caller?.User ?? Address : Address;
        var permit = await admission.Scheduler(work).AcquireAsync(client, Cancellation).ConfigureAwait(false);
        Deadline.Include(permit);
        return permit;
    }

    /// <summary>Sets the size of the lists that the request holds.</summary>
    /// <exception cref="StoreException">They do not fit.</exception>
    public void Retain(long bytes)
    {
        if (Memory?.TryResize(bytes) == false)
        {
            // The client's next request may need the memory before this one has ended.
            Memory.TryResize(0);
            throw StoreException.Overloaded(MemoryBudget.ExhaustedMessage);
        }
    }

    /// <summary>Charges a list item by item, so that one that is too long is never built.</summary>
    /// <param name="earlier">The bytes of the lists that the request holds already.</param>
    /// <exception cref="StoreException">The next item does not fit.</exception>
    public IEnumerable<T> Retain<T>(IEnumerable<T> items, Func<T, long> bytesOf, long earlier = 0)
    {
        var sum = earlier;
        foreach (var item in items)
        {
            Retain(sum += bytesOf(item));
            yield return item;
        }
    }

    /// <summary>Opens the account of a followed view, which may outlive the request.</summary>
    public ViewMemory? RetainView() => Memory is null ? null : new(Memory.Budget, Memory.Client);

    public void Dispose() => ReleasePermit();
}
