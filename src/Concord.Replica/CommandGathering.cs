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
    /// After a useless wait, no command is held for its time multiplied by this factor. So a program that often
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

    /// <summary>When the commands of the measured round went on, and how many answers it still needs.</summary>
    private (long Began, int Answers) _round;

    /// <summary>The last measured time from the release of commands to their answers.</summary>
    private TimeSpan _roundTime;

    public bool IsHolding => _held.Count > 0;

    /// <summary>Commands are held, or callers of a recent group have not come back yet.</summary>
    public bool ExpectsCommands => IsHolding || (_expected > 0 && TimeLeft > TimeSpan.Zero);

    /// <summary>The time until the held commands are due, or else until no caller is expected any more.</summary>
    public TimeSpan TimeLeft => WaitTime - time.GetElapsedTime(IsHolding ? _heldSince : _answeredAt);

    /// <summary>How long a command is held, and how long an answered caller is expected to come back.</summary>
    /// <remarks>
    /// Callers need about one round to come back. On a busy machine, a fixed limit would end many waits too early.
    /// </remarks>
    private TimeSpan WaitTime => new(Math.Clamp(2 * _roundTime.Ticks, waitMin.Ticks, WaitMaxFactor * waitMin.Ticks));

    /// <summary>
    /// Holds a command, or adds it to <paramref name="ready"/> after those that were held. Returns how many it added.
    /// </summary>
    public int Add(ReplicaRequest command, List<ReplicaRequest> ready)
    {
        _held.Add(command);
        _heldBytes += command.Command.Length;
        _expected = Math.Max(0, _expected - 1);
        var isWorthWaiting = _expected > 0 && _held.Count < _inProgress + _expected && _heldBytes < BytesMax;
        return isWorthWaiting && (_held.Count > 1 || TryBeginWait()) ? 0 : Release(ready);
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
            _expected = commands + (time.GetElapsedTime(_answeredAt, now) < WaitTime ? _expected : 0);
            _answeredAt = now;
        }
    }

    /// <summary>Adds the held commands to <paramref name="ready"/> if they have waited long enough.</summary>
    public void ReleaseIfDue(List<ReplicaRequest> ready)
    {
        if (IsHolding && TimeLeft <= TimeSpan.Zero)
        {
            (_expected, _gaveUp) = (0, (time.GetTimestamp(), PauseFactor * WaitTime));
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

    private bool TryBeginWait()
    {
        if (_held.Count + _expected < groupMin)
        {
            return false;
        }

        _heldSince = time.GetTimestamp();
        return time.GetElapsedTime(_answeredAt, _heldSince) < WaitTime
            && time.GetElapsedTime(_gaveUp.At, _heldSince) >= _gaveUp.Pause;
    }
}
