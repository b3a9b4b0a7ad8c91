using System.Buffers;
using System.Collections.Concurrent;
using Concord.Admission;
using Microsoft.AspNetCore.Connections;

namespace Concord.Transport;

/// <summary>
/// Pools for the web server that keep a limited number of free buffers. Its own pools keep all of them for minutes, so
/// closing clients would free no memory.
/// </summary>
internal sealed class BufferPools(int freeMax) : IMemoryPoolFactory<byte>
{
    /// <summary>The size that the web server's own pools have.</summary>
    private const int BufferBytes = 4096;

    /// <summary>The web server makes a pool for each processor, up to 16.</summary>
    public static BufferPools OfProcess()
    {
        // 64 MiB are enough to send one change to 16,000 followers without new buffers.
        var bytes = Math.Min(ProcessLimits.MemoryBytes / 32, 64 << 20);
        return new((int)(bytes / BufferBytes / Math.Min(Environment.ProcessorCount, 16)));
    }

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new Pool(freeMax);

    private sealed class Pool(int freeMax) : MemoryPool<byte>
    {
        private readonly ConcurrentQueue<Buffer> _free = new();
        private int _freeCount;

        public override int MaxBufferSize => BufferBytes;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BufferBytes);
            if (!_free.TryDequeue(out var buffer))
            {
                return new Buffer(this);
            }

            Interlocked.Decrement(ref _freeCount);
            return buffer;
        }

        public void Return(Buffer buffer)
        {
            if (Volatile.Read(ref _freeCount) < freeMax)
            {
                Interlocked.Increment(ref _freeCount);
                _free.Enqueue(buffer);
            }
        }

        protected override void Dispose(bool disposing) => _free.Clear();
    }

    /// <summary>It is not pinned, so the garbage collector can close the gaps that dropped buffers leave.</summary>
    private sealed class Buffer(Pool pool) : IMemoryOwner<byte>
    {
        public Memory<byte> Memory { get; } = GC.AllocateUninitializedArray<byte>(BufferBytes);

        public void Dispose() => pool.Return(this);
    }
}
