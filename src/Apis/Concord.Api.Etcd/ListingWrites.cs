using Concord.Admission;
using Concord.Http.InProcess;

namespace Concord.Api.Etcd;

/// <summary>
/// Proposes the transactions that list a range, a few at a time. A command that is still in progress may fill that
/// range with keys. Hundreds of transactions behind it would each keep a list of them, which no measurement has seen.
/// </summary>
public sealed class ListingWrites(AdmissionControl admission)
{
    private readonly FairScheduler _locks = admission.Scheduler(WorkClass.LockWrite);

    /// <summary>True if a transaction that only passes a range would get its permit at once.</summary>
    public bool HasFreeLockPermit => _locks.HasFreePermit;

    /// <summary>Holds a permit until the write is applied. The write must measure after the wait.</summary>
    /// <param name="passes">How often the transaction may examine the same key. 0 if it is as short as a lock.</param>
    public async ValueTask<T> WriteAsync<T>(
        int passes,
        HttpContext? http,
        Func<ValueTask<T>> write,
        CancellationToken cancellation
    )
    {
        var scheduler = passes switch
        {
            0 => _locks,
            <= 2 => admission.Scheduler(WorkClass.ListingWrite),
            _ => admission.Scheduler(WorkClass.OverlappingWrite),
        };

        // The frequent calls have no token of their own, so their wait ends with their request.
        var waiting = cancellation.CanBeCanceled || http is null ? cancellation : http.RequestAborted;
        var address = http is null ? "" : ForwardedClient.AddressOf(http);
        using var permit = await scheduler.AcquireAsync(address, waiting).ConfigureAwait(false);
        return await write().ConfigureAwait(false);
    }
}
