using Etcd = Concord.Protocol.Etcd;

namespace Concord.Client.Kv;

/// <summary>
/// Reads a range page by page, at the revision of the first page. The protocol limits a page by keys, not by bytes. So
/// the limit depends on the size of the pairs so far. A page should have about 1 MiB, with values of ten bytes as well
/// as of a million.
/// </summary>
internal sealed class RangePages(Etcd.KV.KVClient kv, KeyRange range, RangeOptions options, bool inOnePiece = false)
{
    /// <summary>
    /// This is large enough that the round trip does not matter, and small enough for any receive limit.
    /// </summary>
    private const long PageBytesTarget = 1 << 20;

    /// <summary>
    /// In the worst case, the first page has sixteen of the largest values that the server accepts (1.5 MiB each).
    /// </summary>
    private const long FirstPageKeys = 16;

    private const long PageKeysMax = 10_000;

    /// <summary>Large pairs may follow small ones, so the pages grow step by step.</summary>
    private const long GrowthMax = 8;

    private KeyRange _rest = range;
    private long _remaining = options.Limit > 0 ? options.Limit : long.MaxValue;
    private long _pageKeys = inOnePiece ? int.MaxValue : FirstPageKeys;
    private bool _done;

    /// <summary>The revision at which the pages are read. It is known after the first page.</summary>
    public long Revision { get; private set; } = Math.Max(0, options.Revision);

    /// <summary>The next page. Null after the last one.</summary>
    public async Task<IReadOnlyList<KeyValue>?> NextAsync(CancellationToken cancellationToken)
    {
        if (_done)
        {
            return null;
        }

        var request = KvRequests.Range(
            _rest,
            options with
            {
                Limit = Math.Min(_remaining, _pageKeys),
                Revision = Revision,
            }
        );
        var response = await kv.RangeAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        KeyValue[] page = [.. response.Kvs.Select(KeyValue.From)];
        Revision = Revision == 0 ? response.Header.Revision : Revision;
        _remaining -= page.Length;
        _done = !response.More || _remaining == 0 || page.Length == 0;
        if (!_done)
        {
            _rest = _rest.After(page[^1].Key);
            _pageKeys = NextPageKeys(page);
        }

        return page;
    }

    private long NextPageKeys(KeyValue[] page)
    {
        var pairBytes = Math.Max(1, page.Sum(pair => (long)pair.Key.Length + pair.Value.Length) / page.Length);
        return Math.Clamp(PageBytesTarget / pairBytes, 1, Math.Min(PageKeysMax, _pageKeys * GrowthMax));
    }
}
