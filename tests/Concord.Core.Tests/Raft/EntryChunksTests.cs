using System.Runtime.CompilerServices;
using Concord.Raft;

namespace Concord.Tests.Raft;

public sealed class EntryChunksTests
{
    private const int Size = EntryChunks.ChunkSize;

    private readonly EntryChunks _chunks = new();
    private long _added;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_chunks_behave_like_a_list_and_earlier_slices_never_change(int seed)
    {
        var random = new Random(seed);
        var (list, slices) = (new List<LogEntry>(), new List<(ReadOnlyMemory<LogEntry> Slice, LogEntry[] Expected)>());

        // Steps of this size often end exactly at the border of a chunk, or next to it.
        int UpTo(int most) =>
            Math.Clamp((random.Next(most + 1) / (Size / 2) * (Size / 2)) + random.Next(-1, 2), 0, most);

        for (var step = 0; step < 1000; step++)
        {
            for (var more = UpTo(3 * Size) + 1; more > 0; more--)
            {
                list.Add(Add());
            }

            var start = UpTo(list.Count - 1);
            var count = Math.Max(1, UpTo(list.Count - start));
            slices.Add((_chunks.Slice(start, count), [.. list.GetRange(start, count)]));
            if (random.Next(2) == 0)
            {
                var position = UpTo(list.Count - 1);
                _chunks.DropFrom(position);
                list.RemoveRange(position, list.Count - position);
            }
            else
            {
                var position = random.Next(4) == 0 ? list.Count : UpTo(list.Count);
                _chunks.DropBefore(position);
                list.RemoveRange(0, position);
            }

            Assert.True(list.SequenceEqual(Enumerable.Range(0, _chunks.Count).Select(i => _chunks[i])), $"step {step}");
        }

        Assert.All(slices, static one => Assert.True(one.Slice.Span.SequenceEqual(one.Expected)));
    }

    [ResourceTest]
    [Fact]
    public void The_data_of_dropped_entries_is_freed_at_both_ends()
    {
        var data = Enumerable.Range(0, 3 * Size).Select(_ => AddWithData()).ToList();

        _chunks.DropFrom(Size + 20);
        _chunks.DropBefore(Size + 10);
        GC.Collect();

        Assert.Equal(Enumerable.Range(Size + 10, 10), Enumerable.Range(0, data.Count).Where(i => data[i].IsAlive));
        Assert.Equal(10, _chunks.Count);
    }

    [Fact]
    public void A_growing_log_takes_no_more_memory_than_its_entries()
    {
        const int Entries = 1000 * Size;
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var i = 0; i < Entries; i++)
        {
            Add();
        }

        Assert.Equal(40, (GC.GetAllocatedBytesForCurrentThread() - before) / Entries);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference AddWithData()
    {
        var data = new byte[1];
        Add(data);
        return new(data);
    }

    private LogEntry Add(byte[]? data = null)
    {
        var entry = new LogEntry(new(++_added), new(1), EntryKind.Command, data);
        _chunks.Add(entry);
        return entry;
    }
}
