namespace Concord.Cli.Sidecar;

/// <summary>A program's request for a paced restart, and what the leader has answered. Thread-safe.</summary>
internal sealed class RestartPermit(TimeProvider time)
{
    /// <summary>
    /// How long a program waits without a word from a leader. It outlasts an election and a new connection. The random
    /// part spreads the programs that restart alone.
    /// </summary>
    private readonly TimeSpan _patience = TimeSpan.FromSeconds(15 + (15 * Random.Shared.NextDouble()));
    private readonly Lock _lock = new();

    /// <summary>Null unless the program is queued.</summary>
    private long? _heardAt;
    private volatile bool _isGranted;

    public bool IsGranted => _isGranted;

    /// <summary>The time until the program restarts alone.</summary>
    public TimeSpan TimeLeft
    {
        get
        {
            lock (_lock)
            {
                return _heardAt is { } heardAt ? _patience - time.GetElapsedTime(heardAt) : _patience;
            }
        }
    }

    /// <returns>False if the program is queued already.</returns>
    public bool Ask()
    {
        lock (_lock)
        {
            var isNew = _heardAt is null;
            _heardAt ??= time.GetTimestamp();
            return isNew;
        }
    }

    /// <summary>A late answer to an earlier request is ignored.</summary>
    public void Hear(bool mayRestart)
    {
        lock (_lock)
        {
            if (_heardAt is not null)
            {
                (_heardAt, _isGranted) = (time.GetTimestamp(), _isGranted || mayRestart);
            }
        }
    }

    public void Withdraw()
    {
        lock (_lock)
        {
            (_heardAt, _isGranted) = (null, false);
        }
    }
}
