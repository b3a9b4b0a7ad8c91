using System.Buffers;
using System.Runtime.CompilerServices;
using Concord.Admission;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Hosting;

public sealed class HeapGuardTests : IDisposable
{
    private readonly TestHeap _heap = new();
    private readonly List<long> _closedAt = [];
    private readonly HeapGuard _guard;

    public HeapGuardTests() => _guard = new(_heap, alive => _closedAt.Add(alive / TestHeap.Percent), _heap.Time);

    public void Dispose() => _guard.Dispose();

    [Fact]
    public void A_heap_with_room_is_not_collected_and_is_checked_less_often_than_a_fuller_one()
    {
        var (empty, fuller) = (Check(alive: 5), Check(alive: 70));

        Assert.Equal((0, 0), (_heap.YoungCollections, _heap.FullCollections));
        Assert.True(empty > 5 * fuller);
    }

    [Fact]
    public void Garbage_closes_no_client()
    {
        Check(alive: 40, young: 50);
        Assert.Equal((1, 0), (_heap.YoungCollections, _heap.FullCollections));

        Check(alive: 40, old: 50);
        Assert.Equal(1, _heap.FullCollections);
        Assert.Empty(_closedAt);
    }

    [Theory]
    [InlineData(20, 78, 0)]
    [InlineData(20, 60, 60)]
    [InlineData(74, 24, 24)]
    public void Many_free_regions_are_returned_when_little_else_can_be_committed(int alive, int free, int freeAfter)
    {
        _heap.Free = free;

        Check(alive);

        Assert.Equal(freeAfter, _heap.Free);
        Assert.Empty(_closedAt);
    }

    [Fact]
    public void Pools_keep_their_arrays_only_while_the_heap_has_much_room()
    {
        _heap.Pooled = 10;
        Check(alive: 10);
        Assert.Equal(10, _heap.Pooled);

        _heap.Pooled = 50;
        Check(alive: 40);
        Assert.Equal(0, _heap.Pooled);
        Assert.Empty(_closedAt);
    }

    [ResourceTest]
    [Fact]
    public void The_large_arrays_of_the_shared_pools_become_garbage()
    {
        // The thread keeps the last array of a size, and the pool of the processor keeps the one before it.
        WeakReference[] arrays =
        [
            .. TwoReturned<byte>(),
            .. TwoReturned<char>(),
            .. TwoReturned<int>(),
            .. TwoReturned<string>(),
            .. TwoReturned<KeyValuePair<string, string>>(),
#pragma warning disable BL0006 // Only the pools of these types are used, not their members.
            .. TwoReturned<Microsoft.AspNetCore.Components.RenderTree.RenderTreeFrame>(),
            .. TwoReturned<Microsoft.AspNetCore.Components.RenderTree.RenderTreeEdit>(),
#pragma warning restore BL0006
        ];

        PooledArrays.DropLarge();
        Concord.Server.WebConsole.PagePools.DropLarge();

        GC.Collect();
        Assert.All(arrays, static array => Assert.False(array.IsAlive));
    }

    [Fact]
    public void Data_that_fills_the_heap_closes_clients_only_when_it_grows()
    {
        foreach (var alive in (int[])[80, 80, 81, 80, 84, 84, 85])
        {
            Check(alive);
        }

        Check(alive: 85, young: 5);

        Assert.Equal([80, 84], _closedAt);
        Assert.Equal(2, _heap.FullCollections);
    }

    [Fact]
    public void A_client_that_fills_the_heap_again_is_closed_at_the_same_size()
    {
        for (var i = 0; i < 3; i++)
        {
            Check(alive: 80);
            Check(alive: 76, old: 8);
        }

        Assert.Equal([80, 80, 80], _closedAt);
    }

    [Theory]
    [InlineData(73, 50, true)]
    [InlineData(73, 150, false)]
    [InlineData(60, 50, false)]
    public void A_nearly_full_heap_closes_clients_once_if_collections_take_most_of_the_time(
        int alive,
        int pauseMilliseconds,
        bool closes
    )
    {
        _heap.FullDuration = TimeSpan.FromMilliseconds(100);
        for (var i = 0; i < 10; i++)
        {
            _heap.Time.Advance(TimeSpan.FromMilliseconds(pauseMilliseconds));
            Check(alive, old: 80 - alive);
        }

        Assert.Equal(10, _heap.FullCollections);
        Assert.Equal(closes ? [alive] : [], _closedAt);
    }

    /// <summary>The arrays are larger than any that another test takes from the pool.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference[] TwoReturned<T>()
    {
        var length = (64 << 20) / Unsafe.SizeOf<T>();
        T[][] arrays = [ArrayPool<T>.Shared.Rent(length), ArrayPool<T>.Shared.Rent(length)];
        Array.ForEach(arrays, static array => ArrayPool<T>.Shared.Return(array));
        return [.. arrays.Select(static array => new WeakReference(array))];
    }

    private TimeSpan Check(int alive, int young = 0, int old = 0)
    {
        (_heap.Alive, _heap.YoungGarbage, _heap.OldGarbage) = (alive, young, old);
        return _guard.Check();
    }

    /// <summary>Its parts are given in percent.</summary>
    private sealed class TestHeap : IHeap
    {
        public const long Percent = 10 << 20;

        public FakeTimeProvider Time { get; } = new();

        public TimeSpan FullDuration { get; set; }

        public int Alive { get; set; }

        public int YoungGarbage { get; set; }

        public int OldGarbage { get; set; }

        public int Pooled { get; set; }

        public int Free { get; set; }

        public int YoungCollections { get; private set; }

        public int FullCollections { get; private set; }

        public long Most => 100 * Percent;

        public long UsedBytes => (Alive + Pooled + YoungGarbage + OldGarbage) * Percent;

        public (long Committed, long Free) Regions => (UsedBytes + (Free * Percent), Free * Percent);

        public void Shrink() => Free = 0;

        public void DropPooled() => (OldGarbage, Pooled) = (OldGarbage + Pooled, 0);

        public long Collect(bool isFull)
        {
            YoungGarbage = 0;
            if (isFull)
            {
                (OldGarbage, FullCollections) = (0, FullCollections + 1);
                Time.Advance(FullDuration);
            }
            else
            {
                YoungCollections++;
            }

            return UsedBytes;
        }
    }
}
