namespace Concord.Api.Etcd.Compaction;

/// <summary>
/// Keeps the history of a certain time, in the same way as etcd. It records the revision ten times per period, but at
/// least every six minutes. After the first whole period, it compacts the oldest record. Then it does so once per
/// period, or once per hour if that is shorter. If this fails, it tries again at the next record.
/// </summary>
internal sealed class PeriodicPolicy : CompactionPolicy
{
    private const int NotesPerRound = 10;

    private static readonly TimeSpan RoundMax = TimeSpan.FromHours(1);

    private readonly Queue<long> _notes = new();
    private readonly TimeSpan _period;
    private readonly TimeSpan _round;
    private TimeSpan _lastDone;
    private long _lastRevision;
    private bool _hasCompacted;

    public PeriodicPolicy(TimeSpan period)
    {
        _period = period;
        _round = period < RoundMax ? period : RoundMax;
        Interval = _round / NotesPerRound;
    }

    public override TimeSpan Interval { get; }

    /// <summary>
    /// The policy decides one interval after the last record. So the oldest record is a whole period old, and up to one
    /// interval more.
    /// </summary>
    private int NotesMax => (int)(_period / Interval) + 1;

    public override void Look(long revision)
    {
        _notes.Enqueue(revision);
        if (_notes.Count > NotesMax)
        {
            _notes.Dequeue();
        }
    }

    public override long? Due(TimeSpan sinceStart, long revision)
    {
        var oldest = _notes.Peek();
        var isEarly = sinceStart - _lastDone < (_hasCompacted ? _round : _period);
        return isEarly || oldest == _lastRevision ? null : oldest;
    }

    public override void Done(TimeSpan sinceStart, long revision)
    {
        (_lastDone, _lastRevision) = (sinceStart, revision);
        _hasCompacted = true;
    }
}
