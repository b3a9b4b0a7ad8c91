using Concord.Gossip;

namespace Concord.Members.Streams;

/// <summary>
/// Limits the memory for the received data of all streams together. The limit is needed because damaged data is only
/// noticed when a frame is complete.
/// </summary>
internal sealed class StreamBudget
{
    /// <summary>
    /// Enough for three full states of the largest size with their decrypted copies, or for a thousand usual ones.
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
        public void Take(int bytes)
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
