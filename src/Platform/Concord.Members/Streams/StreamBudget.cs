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
    /// Anybody who reaches the port can use most of it, so it is smaller where memory is small.
    /// </summary>
    public static readonly long BytesMax = BytesFor(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>
    /// A stream always gets this much, because a sender without a key can use up the room for frames. It is enough
    /// for a probe, a change of keys or the request of a join. The limit of streams keeps the sum at 4 MiB.
    /// </summary>
    private const int ShortBytes = 32 << 10;

    private long _taken;

    public long Taken => Volatile.Read(ref _taken);

    public static long BytesFor(long memoryBytes) => Math.Clamp(memoryBytes / 8, 8 << 20, 128 << 20);

    public Share Open() => new(this);

    /// <summary>The share of one stream. It is given back as a whole.</summary>
    public sealed class Share(StreamBudget budget) : IDisposable
    {
        private long _bytes;

        /// <exception cref="StreamRefusedException">The budget is used up.</exception>
        public void Take(long bytes) => Take(bytes, BytesMax);

        /// <summary>
        /// For a frame that is not decrypted yet. A sender without a key must leave room for the answers to members
        /// that join. A frame needs only two of the three copies of a full state.
        /// </summary>
        /// <exception cref="StreamRefusedException">Two thirds of the budget are used.</exception>
        public void TakeForFrame(long bytes) => Take(bytes, BytesMax / 3 * 2);

        private void Take(long bytes, long most)
        {
            if (Interlocked.Add(ref budget._taken, bytes) > most && _bytes + bytes > ShortBytes)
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
