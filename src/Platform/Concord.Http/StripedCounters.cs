namespace Concord.Http;

/// <summary>
/// Counters that many threads increase. Each processor has its own row of them, so that two processors do not compete
/// for one cache line. Reading adds up the rows and can miss increases that happen meanwhile.
/// </summary>
public sealed class StripedCounters
{
    /// <summary>Bounds the memory on large machines. With more processors than this, some share a row.</summary>
    private const int RowsMax = 16;

    private readonly long[][] _rows;

    public StripedCounters(int count)
    {
        _rows = new long[Math.Min(Environment.ProcessorCount, RowsMax)][];
        for (var i = 0; i < _rows.Length; i++)
        {
            _rows[i] = new long[count];
        }
    }

    public void Add(int index, long more = 1) =>
        Interlocked.Add(ref _rows[(uint)Thread.GetCurrentProcessorId() % (uint)_rows.Length][index], more);

    public long this[int index]
    {
        get
        {
            var sum = 0L;
            foreach (var row in _rows)
            {
                sum += Volatile.Read(ref row[index]);
            }

            return sum;
        }
    }
}
