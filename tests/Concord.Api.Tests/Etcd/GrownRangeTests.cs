using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Tests.Client;
using Concord.Tests.Store;
using Google.Protobuf;

namespace Concord.Tests.Etcd;

public sealed class GrownRangeTests
{
    [Fact]
    public async Task A_range_that_becomes_long_during_the_wait_for_the_leader_takes_a_place()
    {
        using var growing = new GrowingStore();
        var store = new EtcdStore(TestAdmission.Create(), growing, new(new()));
        for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
        {
            await store.LongReads.Long.OccupyAsync("other", default);
        }

        var range = new RangeRequest { Key = EtcdServer.Bytes("a/"), RangeEnd = EtcdServer.Bytes("a0") };
        var read = new KvService(store).RangeAsync(range, null, default).AsTask();

        Assert.False(read.IsCompleted);
        store.LongReads.Long.Vacate();
        Assert.Equal(LongReads.FewKeys + 1, (await read.WaitAsync(Wait.Bound)).Result.Count);
    }

    /// <summary>The bypass counts the buffer before it writes. A larger one can close the connection.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task The_answer_of_a_grown_range_takes_no_more_memory_than_was_counted(long limit)
    {
        using var growing = new GrowingStore(valueBytes: 30_000, keys: 101);
        var range = new RangeRequest
        {
            Key = EtcdServer.Bytes("a/"),
            RangeEnd = EtcdServer.Bytes("a0"),
            Limit = limit,
        };
        var answer = await new KvService(new(TestAdmission.Create(), growing, new(new()))).RangeAsync(
            range,
            null,
            default
        );
        var buffer = new PooledBytes();

        GrpcFrames.WriteMessage<RangeAnswer, RangeAnswerWriter>(buffer, answer, (int)RangeAnswerWriter.Size(answer));

        Assert.Equal(answer.ToMessage().ToByteArray(), buffer.Span[LeanCall.PrefixBytes..]);
        Assert.InRange(buffer.Capacity, 0, PooledBytes.CapacityFor(buffer.Length));
    }

    internal sealed class GrowingStore(int valueBytes = 0, int keys = LongReads.FewKeys + 1)
        : BareStore(TimeProvider.System)
    {
        public override ValueTask<KeySpaceView> ReadAsync(CancellationToken cancellation)
        {
            var puts = Enumerable
                .Range(0, keys)
                .Select(n => new PutOperation(EtcdServer.Bytes($"a/{n}").Memory, new byte[valueBytes]));
            Apply(new WriteCommand(new TransactionOperation([], [.. puts], [])));
            return base.ReadAsync(cancellation);
        }
    }
}
