namespace Concord.Http;

/// <summary>Finds out whether a connection is the only one that receives anything.</summary>
/// <remarks>
/// A number of reads in a row would not show that. TLS reads twice for each message, and a group of requests takes one
/// read for each 4 KiB.
/// </remarks>
internal sealed class BusyConnections(TimeProvider time)
{
    /// <summary>This is longer than it takes to read one group of requests.</summary>
    public static readonly TimeSpan AloneAfter = TimeSpan.FromMilliseconds(2);

    private int _numbers;
    private int _last;
    private long _lastSince;

    /// <summary>Returns a number for a new connection.</summary>
    public int Add() => Interlocked.Increment(ref _numbers);

    /// <summary>Call this after each read. A race gives a wrong answer for one read, which only costs time.</summary>
    public bool ReadsAlone(int connection)
    {
        if (Volatile.Read(ref _last) == connection)
        {
            return time.GetElapsedTime(Volatile.Read(ref _lastSince)) >= AloneAfter;
        }

        Volatile.Write(ref _lastSince, time.GetTimestamp());
        Volatile.Write(ref _last, connection);
        return false;
    }
}
