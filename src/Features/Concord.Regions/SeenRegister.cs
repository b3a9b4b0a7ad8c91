using Concord.Paxos;

namespace Concord.Regions;

/// <summary>What the regions have accepted for one value, as this region has seen it.</summary>
internal sealed class SeenRegister(int regions)
{
    /// <summary>The pause after the first read of one version. Each further pause is four times as long.</summary>
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(4);

    /// <summary>This is longer than the default history, so the copies of failed reads do not add up.</summary>
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(10);

    private readonly Ballot[] _accepted = new Ballot[regions];
    private Ballot _newest;
    private (long Version, long Time, TimeSpan Pause) _lastRead;

    /// <summary>The value with the highest ballot. Its data is gone once this region knows it.</summary>
    public RegisterValue Newest { get; private set; }

    /// <summary>True if there is nothing to learn.</summary>
    public bool IsKnown { get; private set; } = true;

    public void Take(int region, Ballot ballot, RegisterValue value)
    {
        _accepted[region] = ballot;
        if (ballot > _newest)
        {
            (_newest, Newest, IsKnown) = (ballot, value, false);
        }
    }

    /// <summary>
    /// Whether a majority has accepted the newest value. An older value that a majority has accepted says nothing: some
    /// of these regions may have accepted the newer one since they were read.
    /// </summary>
    public bool IsDecided =>
        _newest > RegionAcceptor.Copied && _accepted.Count(ballot => ballot == _newest) > _accepted.Length / 2;

    /// <summary>
    /// Whether a read may try to decide a large value now. Each try writes the value again. If it never reaches a
    /// majority, for example over a slow link, tries without a pause would fill the key space of this region.
    /// </summary>
    public bool TryBeginRead(TimeProvider time)
    {
        var isRepeated = _lastRead.Version == Newest.Version;
        if (isRepeated && time.GetElapsedTime(_lastRead.Time) < _lastRead.Pause)
        {
            return false;
        }

        var pause = isRepeated ? 4 * _lastRead.Pause : PauseMin;
        _lastRead = (Newest.Version, time.GetTimestamp(), pause < PauseMax ? pause : PauseMax);
        return true;
    }

    public void Learned() => (Newest, IsKnown) = (Newest with { Data = default }, true);
}
