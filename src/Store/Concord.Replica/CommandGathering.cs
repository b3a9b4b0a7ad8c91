namespace Concord.Replica;

/// <summary>
/// Holds commands back for a moment if more are about to come, so that they share a flush and a message to each member.
/// Callers that were answered together usually send their next commands together. Without this, the first of them would
/// start a flush alone, and all others would wait for that flush and then for their own.
/// </summary>
/// <remarks>
/// The held commands go on when they are half of all that are held, in progress or expected. The disk then works for
/// one half of the callers while the processors work for the other half. This class is not thread-safe.
/// </remarks>
/// <param name="waitMin">The shortest time limit of a wait.</param>
/// <param name="groupMin">The fewest callers that count as a group.</param>
internal sealed class CommandGathering(TimeProvider time, TimeSpan waitMin, int groupMin)
{
    /// <summary>A flush of so many bytes spends most of its time on them, so a larger one would save little.</summary>
    internal const int BytesMax = 128 << 10;

    /// <summary>
    /// After a useless wait, gathering pauses for the time limit multiplied by this factor. So a program that often
    /// writes many keys and then a single one loses only a small part of its time.
    /// </summary>
    internal const int PauseFactor = 10;

    /// <summary>The longest time limit of a wait is <c>waitMin</c> multiplied by this factor.</summary>
    internal const int WaitMaxFactor = 3;

    private readonly List<ReplicaRequest> _held = [];
    private long _heldBytes;
    private long _heldSince;

    /// <summary>The commands that have gone on and are not answered yet.</summary>
    private int _inProgress;

    /// <summary>The callers of recent groups that have not sent another command.</summary>
    private int _expected;
    private long _answeredAt;
    private (long At, TimeSpan Pause) _gaveUp;

    /// <summary>The start of the last successful wait. A wait succeeds if enough commands arrive in time.</summary>
    private long? _succeededAt;

    /// <summary>How long a command is held, and how long an answered caller is expected to come back.</summary>
    private TimeSpan _wait;

    /// <summary>The last measured round, which is the time from the release of commands to their answers.</summary>
    private TimeSpan _roundTime;

    /// <summary>The start of the current round, and the number of answers that it still needs.</summary>
    private (long Began, int Answers) _round;

    public bool IsHolding => _held.Count > 0;

    /// <summary>Commands are held, or callers of a recent group have not come back yet.</summary>
    public bool ExpectsCommands => IsHolding || (_expected > 0 && TimeLeft > TimeSpan.Zero);

    /// <summary>The time until the held commands are due, or else until no caller is expected any more.</summary>
    public TimeSpan TimeLeft => _wait - time.GetElapsedTime(IsHolding ? _heldSince : _answeredAt);

    /// <summary>
    /// Holds a command, or adds it to <paramref name="ready"/> after those that were held. Returns how many it added.
    /// </summary>
    public int Add(ReplicaRequest command, List<ReplicaRequest> ready)
    {
        _held.Add(command);
        _heldBytes += command.Command.Length;
        _expected = Math.Max(0, _expected - 1);
        var isWorthWaiting = _expected > 0 && _held.Count < _inProgress + _expected && _heldBytes < BytesMax;
        if (isWorthWaiting && (_held.Count > 1 || TryBeginWait()))
        {
            return 0;
        }

        _succeededAt = _held.Count > 1 ? _heldSince : _succeededAt;
        return Release(ready);
    }

    /// <summary>Call this before the callers of so many commands get their answers.</summary>
    public void Answered(int commands)
    {
        _inProgress -= commands;
        if (_round.Answers > 0 && (_round.Answers -= commands) <= 0)
        {
            _roundTime = time.GetElapsedTime(_round.Began);
        }

        if (commands >= groupMin)
        {
            var now = time.GetTimestamp();
            _expected = commands + (time.GetElapsedTime(_answeredAt, now) < _wait ? _expected : 0);
            (_answeredAt, _wait) = (now, TimeLimit(now));
        }
    }

    /// <summary>Adds the held commands to <paramref name="ready"/> if they have waited long enough.</summary>
    public void ReleaseIfDue(List<ReplicaRequest> ready)
    {
        if (IsHolding && TimeLeft <= TimeSpan.Zero)
        {
            (_expected, _gaveUp) = (0, (time.GetTimestamp(), PauseFactor * _wait));
            Release(ready);
        }
    }

    /// <summary>Adds the held commands to <paramref name="ready"/>. Returns their number.</summary>
    public int Release(List<ReplicaRequest> ready)
    {
        var count = _held.Count;
        ready.AddRange(_held);
        _held.Clear();
        (_heldBytes, _inProgress) = (0, _inProgress + count);
        if (_round.Answers <= 0)
        {
            _round = (time.GetTimestamp(), _inProgress);
        }

        return count;
    }

    /// <summary>
    /// Callers need about one round to come back, so on a busy machine the shortest limit would end many waits too
    /// early. The limit grows only while waits succeed. So a burst seldom delays the next write for longer.
    /// </summary>
    private TimeSpan TimeLimit(long now)
    {
        var waitMax = WaitMaxFactor * waitMin;
        return _succeededAt is { } at && time.GetElapsedTime(at, now) < PauseFactor * waitMax
            ? new(Math.Clamp(2 * _roundTime.Ticks, waitMin.Ticks, waitMax.Ticks))
            : waitMin;
    }

    private bool TryBeginWait()
    {
        if (_held.Count + _expected < groupMin)
        {
            return false;
        }

        _heldSince = time.GetTimestamp();
        return time.GetElapsedTime(_answeredAt, _heldSince) < _wait
            && time.GetElapsedTime(_gaveUp.At, _heldSince) >= _gaveUp.Pause;
    }
}
