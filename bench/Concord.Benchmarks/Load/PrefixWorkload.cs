using Concord.Benchmarks.Http2;
using Concord.Protocol.Etcd;

namespace Concord.Benchmarks.Load;

/// <summary>
/// Every client reads all keys with the same prefix. Their order and every key and value must be right.
/// </summary>
internal sealed class PrefixWorkload(string name, string description, int keys) : Workload(name, description)
{
    private const int PutsPerTransaction = 100;

    public override async Task PrepareAsync(Http2Connection connection, int valueBytes)
    {
        var call = new UnaryCall<TxnResponse>(connection, EtcdMethods.Txn, TxnResponse.Parser);
        foreach (var chunk in Enumerable.Range(0, keys).Chunk(PutsPerTransaction))
        {
            var request = new TxnRequest();
            request.Success.AddRange(
                chunk.Select(i => new RequestOp
                {
                    RequestPut = new PutRequest { Key = Key(KeyText(i)), Value = Value(i, valueBytes) },
                })
            );
            await call.CallAsync(request);
        }
    }

    public override ClientStep Client(Http2Connection connection, int client, int valueBytes)
    {
        var call = new RepeatedRead<RangeResponse>(connection, EtcdMethods.Range, RangeResponse.Parser);
        // '0' is the byte after '/'.
        var request = new RangeRequest { Key = Key($"bench/prefix/{keys}/"), RangeEnd = Key($"bench/prefix/{keys}0") };
        var expected = Enumerable.Range(0, keys).Select(i => (Key(KeyText(i)), Value(i, valueBytes))).ToArray();
        RangeResponse? verified = null;
        return async () =>
        {
            var response = await call.CallAsync(request);
            if (ReferenceEquals(response, verified))
            {
                return;
            }

            if (response.Count != keys || !response.Kvs.Select(pair => (pair.Key, pair.Value)).SequenceEqual(expected))
            {
                throw new BadAnswerException(
                    $"a read of {keys} keys answered {response.Kvs.Count} keys, or others than were put"
                );
            }

            verified = response;
        };
    }

    private string KeyText(int i) => $"bench/prefix/{keys}/{i:d6}";
}
