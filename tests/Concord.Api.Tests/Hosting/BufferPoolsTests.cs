using Concord.Transport;

namespace Concord.Tests.Hosting;

public sealed class BufferPoolsTests
{
    [Fact]
    public void A_pool_keeps_only_a_limited_number_of_free_buffers()
    {
        using var pool = new BufferPools(freeMax: 3).Create();
        var first = Enumerable.Range(0, 10).Select(_ => pool.Rent()).ToList();
        first.ForEach(static buffer => buffer.Dispose());

        var second = Enumerable.Range(0, 10).Select(_ => pool.Rent()).ToHashSet();

        Assert.Equal((10, 3), (second.Count, second.Intersect(first).Count()));
    }
}
