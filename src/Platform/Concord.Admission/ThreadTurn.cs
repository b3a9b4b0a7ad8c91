namespace Concord.Admission;

/// <summary>
/// Limits how long a stream of requests keeps its thread. A read does not wait if the request has arrived already, and
/// a client can send a hundred thousand short ones at once on each of its streams.
/// </summary>
public sealed class ThreadTurn(TimeProvider time)
{
    /// <summary>It is short, because another call waits for one turn of each busy stream.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMicroseconds(250);

    private long _began = time.GetTimestamp();

    public bool IsOver => time.GetElapsedTime(_began) >= Longest;

    /// <summary>Call this after a wait, because others have had the thread meanwhile.</summary>
    public void Begin() => _began = time.GetTimestamp();

    /// <summary>Call this for each request. After a turn, it continues behind the waiting work.</summary>
    public async ValueTask GiveWayAsync()
    {
        if (IsOver)
        {
            await Task.Yield();
            Begin();
        }
    }
}
