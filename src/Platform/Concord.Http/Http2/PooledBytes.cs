using System.Buffers;
using System.Numerics;

namespace Concord.Http.Http2;

/// <summary>
/// A queue of bytes in one piece. It borrows its memory and gives it back when it becomes empty, so that thousands of
/// idle connections need no buffers.
/// </summary>
/// <param name="grownBytesMin">
/// The least size after the first buffer is full. Doubling up to this size would copy all bytes once more.
/// </param>
public sealed class PooledBytes(int grownBytesMin = 0) : IBufferWriter<byte>
{
    private const int BytesMin = 4096;

    /// <summary>The pool keeps an array of each size for each thread, so larger ones would fill the memory.</summary>
    private const int PooledMax = 2 << 20;

    private byte[] _array = [];
    private int _start;
    private int _end;

    public int Length => _end - _start;

    /// <summary>The memory that is borrowed.</summary>
    public int Capacity => _array.Length;

    public bool IsEmpty => _end == _start;

    public Memory<byte> Memory => _array.AsMemory(_start, Length);

    public Span<byte> Span => _array.AsSpan(_start, Length);

    /// <summary>The memory that an empty queue borrows for so many bytes.</summary>
    public static long CapacityFor(int count) => BitOperations.RoundUpToPowerOf2((uint)Math.Max(BytesMin, count));

    public void Advance(int count) => _end += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _array.AsMemory(_end);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _array.AsSpan(_end);
    }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty)
        {
            bytes.CopyTo(GetSpan(bytes.Length));
            _end += bytes.Length;
        }
    }

    /// <summary>Makes room for a queue of this length.</summary>
    public void Grow(int length)
    {
        if (_array.Length - _start < length)
        {
            Replace(ArrayPool<byte>.Shared.Rent(Math.Max(BytesMin, length)));
        }
    }

    /// <summary>Changes to a smaller buffer if the bytes fit in one.</summary>
    public void Shrink()
    {
        if (Length <= PooledMax && CapacityFor(Length) < Capacity)
        {
            Replace(ArrayPool<byte>.Shared.Rent(Math.Max(BytesMin, Length)));
        }
    }

    /// <summary>Moves bytes from the front of another queue. If possible, it takes the memory instead.</summary>
    public void MoveFrom(PooledBytes other, int count)
    {
        if (_array.Length == 0 && count == other.Length)
        {
            (_array, _start, _end) = (other._array, other._start, other._end);
            (other._array, other._start, other._end) = ([], 0, 0);
            return;
        }

        Add(other.Span[..count]);
        other.Remove(count);
    }

    /// <summary>Removes bytes from the front. Spans that were taken before are no longer valid.</summary>
    public void Remove(int count)
    {
        _start += count;
        if (IsEmpty)
        {
            Replace([]);
        }
    }

    public void Clear() => Remove(Length);

    private void Reserve(int count)
    {
        count = Math.Max(count, 1);
        if (_array.Length - _end < count)
        {
            var size = Math.Max(BytesMin, Length + Math.Max(count, Length));
            size = IsEmpty ? size : Math.Max(size, grownBytesMin);
            Replace(size > PooledMax ? new byte[size] : ArrayPool<byte>.Shared.Rent(size));
        }
    }

    private void Replace(byte[] array)
    {
        Span.CopyTo(array);
        if (_array.Length is > 0 and <= PooledMax)
        {
            ArrayPool<byte>.Shared.Return(_array);
        }

        (_array, _start, _end) = (array, 0, Length);
    }
}
