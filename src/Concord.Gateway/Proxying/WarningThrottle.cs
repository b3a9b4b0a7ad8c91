namespace Concord.Gateway.Proxying;

/// <summary>
/// Lets the first warning through, and then one every ten seconds with the number of omitted ones. This is necessary
/// because thousands of requests fail when a service is down.
/// </summary>
internal sealed class WarningThrottle
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private long? _last;
    private int _leftOut;

    /// <param name="leftOut">The number of warnings that were omitted since the last one that was let through.</param>
    public bool TryTake(TimeProvider time, out int leftOut)
    {
        lock (_gate)
        {
            leftOut = _leftOut;
            if (_last is { } last && time.GetElapsedTime(last) < Pause)
            {
                _leftOut++;
                return false;
            }

            _last = time.GetTimestamp();
            _leftOut = 0;
            return true;
        }
    }
}
