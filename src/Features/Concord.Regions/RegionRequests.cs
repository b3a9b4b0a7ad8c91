using System.Threading.RateLimiting;

namespace Concord.Regions;

/// <summary>
/// Limits the unanswered requests to one region. A change ends when a majority has answered, so nothing else counts
/// the requests that still wait for a slow region.
/// </summary>
internal sealed class RegionRequests(int kibibytesMax) : IDisposable
{
    /// <summary>The memory of a request without its value.</summary>
    private const int RequestKibibytes = 16;

    private readonly ConcurrencyLimiter _open = new(new() { PermitLimit = kibibytesMax, QueueLimit = int.MaxValue });

    /// <summary>Waits until the region may get another request. Dispose the result after the answer.</summary>
    /// <param name="bytes">The size of the value in the request or in its answer.</param>
    /// <param name="needed">Ends the wait. The request is then lost, which Paxos allows.</param>
    /// <exception cref="ObjectDisposedException">The group of regions has ended.</exception>
    public async Task<IDisposable> EnterAsync(int bytes, CancellationToken needed)
    {
        var kibibytes = Math.Min(RequestKibibytes + (bytes >> 10), kibibytesMax);
        var place = await _open.AcquireAsync(kibibytes, needed).ConfigureAwait(false);
        ObjectDisposedException.ThrowIf(!place.IsAcquired, this);
        return place;
    }

    public void Dispose() => _open.Dispose();
}
