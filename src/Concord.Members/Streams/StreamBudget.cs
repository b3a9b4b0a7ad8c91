using Concord.Gossip;

namespace Concord.Members.Streams;

/// <summary>
/// Limits the memory for the messages of all streams together. Damaged data is only noticed when a frame is complete,
/// and a request of a few bytes gets the full state as its answer.
/// </summary>
internal sealed class StreamBudget
{
    /// <summary>
    /// Enough for one exchange of full states of the largest size, or for a hundred usual ones.
    /// Anybody who reaches the port can use it up, so it is smaller where memory is small.
    /// </summary>
    public static readonly long BytesMax = BytesFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    private long _taken;

    public long Taken => Volatile.Read(ref _taken);

    public static long BytesFor(long memoryBytes) => Math.Clamp(memoryBytes / 8, 8 << 20, 128 << 20);

    public Share Open() => new(this);

    /// <summary>The share of one stream. It is given back as a whole.</summary>
    public sealed class Share(StreamBudget budget) : IDisposable
    {
        private long _bytes;

        /// <exception cref="StreamRefusedException">The budget is used up.</exception>
        public void Take(long bytes)
        {
            if (Interlocked.Add(ref budget._taken, bytes) > BytesMax)
            {
                Interlocked.Add(ref budget._taken, -bytes);
                throw new StreamRefusedException(PacketRefusal.None, "the memory for gossip streams is used up");
            }

            _bytes += bytes;
        }

        public void Dispose()
        {
            Interlocked.Add(ref budget._taken, -_bytes);
            _bytes = 0;
        }
    }
}
