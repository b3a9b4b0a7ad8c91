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
/// <param name="waitMax">How long a command is held, and how long an answered caller is expected to come back.</param>
/// <param name="groupMin">The fewest callers that count as a group.</param>
internal sealed class CommandGathering(TimeProvider time, TimeSpan waitMax, int groupMin)
{
    /// <summary>A flush of so many bytes spends most of its time on them, so a larger one would save little.</summary>
    internal const int BytesMax = 128 << 10;

    /// <summary>
    /// After a useless wait, no command is held for <c>waitMax</c> multiplied by this factor. So a program that often
    /// writes many keys and then a single one loses only a small part of its time.
    /// </summary>
    internal const int PauseFactor = 10;

    private readonly List<ReplicaRequest> _held = [];
    private long _heldBytes;
    private long _heldSince;

    /// <summary>The commands that have gone on and are not answered yet.</summary>
    private int _inProgress;

    /// <summary>The callers of recent groups that have not sent another command.</summary>
    private int _expected;
    private long _answeredAt;
    private long? _gaveUpAt;

    public bool IsHolding => _held.Count > 0;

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
        if (commands >= groupMin)
        {
            var now = time.GetTimestamp();
            _expected = commands + (time.GetElapsedTime(_answeredAt, now) < waitMax ? _expected : 0);
            _answeredAt = now;
        }
    }

    /// <summary>Adds the held commands to <paramref name="ready"/> if they have waited long enough.</summary>
    public void ReleaseIfDue(List<ReplicaRequest> ready)
    {
        if (IsHolding && time.GetElapsedTime(_heldSince) >= waitMax)
        {
            (_expected, _gaveUpAt) = (0, time.GetTimestamp());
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
        return count;
    }

    private bool TryBeginWait()
    {
        if (_held.Count + _expected < groupMin)
        {
            return false;
        }

        _heldSince = time.GetTimestamp();
        return time.GetElapsedTime(_answeredAt, _heldSince) < waitMax
            && (_gaveUpAt is not { } gaveUp || time.GetElapsedTime(gaveUp, _heldSince) >= PauseFactor * waitMax);
    }
}
