using Concord.Admission;
using Concord.Http.InProcess;

namespace Concord.Api.Etcd;

/// <summary>
/// Proposes the transactions that list a range, a few at a time. A command that is still in progress may fill that
/// range with keys. Hundreds of transactions behind it would each keep a list of them, which no measurement has seen.
/// </summary>
public sealed class ListingWrites
{
    public const int AtOnceMax = 32;

    /// <summary>The same for transactions that may examine a key more often than once in each branch.</summary>
    public const int OverlappingAtOnceMax = 2;

    /// <summary>
    /// The same for transactions that only pass a range, as locks do. They keep no list, but all later writes wait for
    /// their passes. The limit is higher, so that many locks share a flush.
    /// </summary>
    public const int PassingAtOnceMax = 128;

    private readonly FairPlaces _passing = new(PassingAtOnceMax);
    private readonly FairPlaces _plain = new(AtOnceMax);
    private readonly FairPlaces _overlapping = new(OverlappingAtOnceMax);

    /// <summary>True if a transaction that only passes a range would get its place at once.</summary>
    public bool HasPassingPlace => _passing.HasFreePlace;

    /// <summary>Keeps a place until the write is applied. The write must measure in its place.</summary>
    /// <param name="passes">How often the transaction may examine the same key. 0 if it is as short as a lock.</param>
    public async ValueTask<T> WriteAsync<T>(
        int passes,
        HttpContext? http,
        Func<ValueTask<T>> write,
        CancellationToken cancellation
    )
    {
        var places = passes switch
        {
            0 => _passing,
            <= 2 => _plain,
            _ => _overlapping,
        };

        // The frequent calls have no token of their own, so their wait ends with their request.
        var waiting = cancellation.CanBeCanceled || http is null ? cancellation : http.RequestAborted;
        await places.EnterAsync(http is null ? "" : ForwardedClient.AddressOf(http), waiting).ConfigureAwait(false);
        try
        {
            return await write().ConfigureAwait(false);
        }
        finally
        {
            places.Leave();
        }
    }
}
