using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Http.Http2;

/// <summary>
/// Kestrel wakes each HTTP/2 connection once a second to check its timeouts. For an idle fleet, that costs more than
/// its heartbeats. So a connection on which Kestrel has nothing to do gets only some of these ticks.
/// </summary>
/// <param name="wasQuiet">True if Kestrel had no work on the connection since the last call.</param>
public sealed class QuietTicks(Func<bool> wasQuiet) : IConnectionHeartbeatFeature
{
    /// <summary>
    /// All ticks pass for this many seconds after any work, which covers Kestrel's timeouts of five seconds. Longer
    /// timeouts are late by at most this much.
    /// </summary>
    internal const int Period = 8;

    private volatile Action? _handlers;
    private long _quietTicks;

    public void OnHeartbeat(Action<object> action, object state) => _handlers += () => action(state);

    public void Tick()
    {
        _quietTicks = wasQuiet() ? _quietTicks + 1 : 0;
        if (_quietTicks < Period || _quietTicks % Period == 0)
        {
            _handlers?.Invoke();
        }
    }
}
