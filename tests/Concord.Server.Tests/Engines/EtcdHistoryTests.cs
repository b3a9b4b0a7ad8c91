using Concord.Connectors;
using Concord.Engines;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Tests.Engines;

public sealed class EtcdHistoryTests
{
    [SystemTest]
    [Fact]
    public async Task An_etcd_keeps_its_keys_and_only_the_newest_history()
    {
        await using var etcd = await RealStore.StartAsync("etcd");
        var address = EtcdAddress.Parse(etcd.Url, out _)!;
        using var store = new EtcdStore(address, "c", static _ => { }, historyBytes: 50_000);
        using var channel = GrpcChannel.ForAddress($"http://{StoreUrl.Show(address.Servers)}");
        var keys = new Concord.Protocol.Etcd.KV.KVClient(channel);
        var key = ByteString.CopyFromUtf8("other");
        var first = (await keys.PutAsync(new() { Key = key }, new CallOptions())).Header.Revision + 1;

        for (var i = 0; i <= 10; i++)
        {
            store.SavePiece("s", i, new byte[10_000]);
        }

        await Wait.UntilAsync(async () => !await HasAsync(first + 4), "the old history is compacted");
        Assert.True(await HasAsync(first + 5));
        Assert.Equal(11, store.CountPieces("s"));

        async Task<bool> HasAsync(long revision)
        {
            try
            {
                return (await keys.RangeAsync(new() { Key = key, Revision = revision }, new CallOptions())).Count == 1;
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.OutOfRange)
            {
                return false;
            }
        }
    }

    [Fact]
    public void A_refused_compaction_is_reported_until_somebody_has_compacted()
    {
        var status = new Status(StatusCode.PermissionDenied, "permission denied");
        var history = new EtcdHistory(1000, _ => Task.FromException(new RpcException(status)));
        history.Written(1000, 1);
        history.Written(1000, 2);
        Assert.Equal("permission denied", history.Failure);

        status = new(StatusCode.OutOfRange, "required revision has been compacted");
        history.Written(1000, 3);
        Assert.Null(history.Failure);
    }
}
