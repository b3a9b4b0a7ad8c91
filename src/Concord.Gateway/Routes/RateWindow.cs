using Concord.Shared.Routing.Gateway;

namespace Concord.Gateway.Routes;

/// <summary>Counts the requests of one route in a sliding window. Thread-safe.</summary>
/// <remarks>
/// It reads the clock and has no timer. The sliding window of .NET moves by one part for each tick of a timer, so
/// it admits too few requests when the parts are short or the ticks are late.
/// </remarks>
internal sealed class RateWindow(GatewayRateLimit limit)
{
    private const int Parts = 10;

    private readonly Lock _gate = new();
    private readonly int[] _counts = new int[Parts];
    private long _part;

    public bool TryTake(TimeProvider time)
    {
        lock (_gate)
        {
            var part = time.GetElapsedTime(0).Ticks / (limit.Per.Ticks / Parts);
            for (var begun = Math.Max(_part, part - Parts) + 1; begun <= part; begun++)
            {
                _counts[begun % Parts] = 0;
            }

            _part = part;
            if (_counts.Sum() >= limit.Requests)
            {
                return false;
            }

            _counts[part % Parts]++;
            return true;
        }
    }
}
