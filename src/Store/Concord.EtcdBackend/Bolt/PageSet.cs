namespace Concord.EtcdBackend.Bolt;

/// <summary>The pages of a file that a scan has read, with one bit per page.</summary>
internal sealed class PageSet(long pageCount)
{
    private readonly ulong[] _bits = new ulong[(pageCount + 63) / 64];

    /// <summary>False if the page was already in the set.</summary>
    public bool Add(long page)
    {
        ref var word = ref _bits[page / 64];
        var bit = 1UL << (int)(page % 64);
        var isNew = (word & bit) == 0;
        word |= bit;
        return isNew;
    }
}
