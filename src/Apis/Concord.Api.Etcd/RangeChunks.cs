using Concord.Http.Grpc;
using Concord.Mvcc;
using Concord.Protocol.Etcd;

namespace Concord.Api.Etcd;

/// <summary>
/// Divides the answer of a range into chunks for a stream. All chunks come from the same view, so they fit together.
/// The header, the count and "more" are in the last chunk.
/// </summary>
internal static class RangeChunks
{
    /// <summary>The first chunk is small, so that the client soon has something.</summary>
    private const int FirstChunkItems = 10;

    /// <summary>Only a range in key order can be divided without reading all of it first.</summary>
    public static bool CanStream(RangeOperation range) =>
        range
            is {
                SortTarget: SortTarget.Key,
                SortOrder: SortOrder.None or SortOrder.Ascend,
                MinModRevision: 0,
                MaxModRevision: 0,
                MinCreateRevision: 0,
                MaxCreateRevision: 0,
            };

    public static IEnumerable<RangeResponse> Split(
        RangeResult result,
        bool keysOnly,
        int chunkBytes,
        ResponseHeader header
    )
    {
        var items = result.Items;
        var next = 0;
        var chunk = new RangeResponse();
        for (var itemsMax = FirstChunkItems; next < items.Count; itemsMax = int.MaxValue)
        {
            var bytes = 0;
            while (
                next < items.Count && chunk.Kvs.Count < itemsMax && bytes < chunkBytes && HasFewObjects(chunk, bytes)
            )
            {
                var pair = EtcdAnswers.ToPair(items[next++], keysOnly);
                bytes += pair.CalculateSize();
                chunk.Kvs.Add(pair);
            }

            if (next < items.Count)
            {
                yield return chunk;
                chunk = new RangeResponse();
            }
        }

        chunk.Header = header;
        chunk.More = result.More;
        chunk.Count = result.Count;
        yield return chunk;
    }

    /// <summary>
    /// A call keeps its chunk while the client reads, and only the encoded bytes count. The objects of short pairs take
    /// ten times as much, so such pairs come in short chunks.
    /// </summary>
    private static bool HasFewObjects(RangeResponse chunk, int bytes) =>
        TransactionCost.PairBytes * chunk.Kvs.Count < Math.Max(LeanCall.SmallBytes, bytes);
}
