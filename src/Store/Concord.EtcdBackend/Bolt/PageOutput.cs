using System.Buffers;

namespace Concord.EtcdBackend.Bolt;

/// <summary>
/// Numbers the pages of a file in the order in which they are added, and collects their bytes. When only the layout is
/// computed, it collects no bytes.
/// </summary>
internal sealed class PageOutput(int pageBytes, bool measures)
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public int PageBytes => pageBytes;

    /// <summary>True if only the layout is computed. The content of pages can then be left out.</summary>
    public bool Measures => measures;

    public ulong PageCount { get; private set; }

    public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

    /// <summary>Adds a page.</summary>
    /// <param name="length">The length of its content. If it is longer than a page, it takes several.</param>
    /// <returns>The bytes of the page, with its header filled in and zeros after the content. Empty if
    /// <see cref="Measures"/>.</returns>
    public Span<byte> Add(ushort kind, int count, long length, out ulong id)
    {
        var pages = checked((int)((length + pageBytes - 1) / pageBytes));
        id = PageCount;
        PageCount += (ulong)pages;
        if (measures)
        {
            return [];
        }

        var size = checked(pages * pageBytes);
        var page = _bytes.GetSpan(size)[..size];
        page[(int)length..].Clear();
        BoltFormat.WritePageHeader(page, id, kind, count, pages - 1);
        _bytes.Advance(size);
        return page;
    }

    public void Forget() => _bytes.ResetWrittenCount();
}
