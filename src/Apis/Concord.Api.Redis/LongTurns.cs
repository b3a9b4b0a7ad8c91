using Concord.Admission;

namespace Concord.Api.Redis;

/// <summary>
/// Keeps connections out of the thread pool while commands take long. A command cannot give way, and it can take
/// milliseconds without a place. Each step of another client would wait for one such command of each connection.
/// </summary>
/// <remarks>
/// The cost of a command is known only afterwards. So all connections wait here for a moment after a long one, and
/// their addresses take turns. Short commands alone never make anybody wait.
/// </remarks>
public sealed class LongTurns(TimeProvider time)
{
    /// <summary>A turn with only short commands ends before this time.</summary>
    private static readonly TimeSpan UsualMax = 2 * ThreadTurn.Longest;

    /// <summary>A turn may also be long because it has waited, for example for its client.</summary>
    private static readonly TimeSpan BusyMax = TimeSpan.FromMilliseconds(100);

    private long _busyUntil;

    public FairPlaces Places { get; } = new(Environment.ProcessorCount);

    /// <summary>True if a connection must pass <see cref="WaitAsync"/> before it begins a turn.</summary>
    public bool IsBusy => time.GetElapsedTime(0).Ticks < Volatile.Read(ref _busyUntil);

    /// <summary>A turn has ended. After a long one, connections wait here for as long as it has taken.</summary>
    public void Note(TimeSpan turn)
    {
        if (turn > UsualMax)
        {
            Volatile.Write(ref _busyUntil, time.GetElapsedTime(0).Ticks + Math.Min(turn.Ticks, BusyMax.Ticks));
        }
    }

    /// <summary>The place is held only in the queue of the pool, because the turn may wait for its client.</summary>
    public async Task WaitAsync(string address)
    {
        await Places.EnterToWorkAsync(address, CancellationToken.None).ConfigureAwait(false);
        Places.Leave();
    }
}
