using Concord.Registry.Streams;
using Concord.Store;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>
/// One timer for all registration streams of this member. It runs only while there are any. The renewals of a tick
/// reach the replica together, so they share a quorum round. Thread-safe.
/// </summary>
internal sealed class RegistrationSessions(StreamServices services)
{
    /// <summary>A tenth of the calls that a replica accepts.</summary>
    private const int RenewalsAtOnce = 1000;

    /// <summary>Well below the heartbeat interval of the shortest time to live.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly HashSet<RegistrationSession> _open = [];
    private bool _isRunning;

    public StreamServices Services => services;

    public void Add(RegistrationSession session)
    {
        lock (_lock)
        {
            _open.Add(session);
            if (!_isRunning)
            {
                _isRunning = true;

                // The timer must not keep the context of the first request alive.
                using var detached = ExecutionContext.SuppressFlow();
                _ = RunAsync();
            }
        }
    }

    public void Remove(RegistrationSession session)
    {
        lock (_lock)
        {
            _open.Remove(session);
        }
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(TickInterval, services.Time);
        var (sessions, renewals) = (new List<RegistrationSession>(), new List<Task>());
        while (await timer.WaitForNextTickAsync() && TryList(sessions))
        {
            for (var next = 0; next < sessions.Count; renewals.Clear())
            {
                next = Tick(sessions, next, renewals);
                if (renewals.Count == RenewalsAtOnce)
                {
                    await Task.WhenAny(Task.WhenAll(renewals), Task.Delay(TickInterval, services.Time));
                }
            }

            sessions.Clear();
        }
    }

    /// <summary>Ticks sessions until a batch of renewals is full. Returns the index of the next session.</summary>
    private int Tick(List<RegistrationSession> sessions, int next, List<Task> renewals)
    {
        var (now, rights) = (services.Now, services.Store.AuthChange());

        // An idle replica would otherwise run its loop on this thread once for each renewal.
        using var batch = CallBatch.Begin();
        for (; next < sessions.Count && renewals.Count < RenewalsAtOnce; next++)
        {
            if (sessions[next].Tick(now, rights) is { } renewal)
            {
                renewals.Add(renewal);
            }
        }

        return next;
    }

    private bool TryList(List<RegistrationSession> sessions)
    {
        lock (_lock)
        {
            sessions.AddRange(_open);
            return _isRunning = sessions.Count > 0;
        }
    }
}
