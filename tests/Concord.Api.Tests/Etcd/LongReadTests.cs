using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Protocol.Etcd;
using Concord.Tests.Client;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using static Concord.Protocol.Etcd.RangeRequest.Types;

namespace Concord.Tests.Etcd;

/// <summary>Many lists of a large range at the same time would use up the memory and the threads.</summary>
public sealed class LongReadTests(LongReadTests.FilledServer server) : IClassFixture<LongReadTests.FilledServer>
{
    private static RangeRequest All => new() { Key = EtcdServer.Bytes("many/"), RangeEnd = EtcdServer.Bytes("many0") };

    private static RangeRequest Newest =>
        new(All)
        {
            Limit = 1,
            SortTarget = SortTarget.Mod,
            SortOrder = SortOrder.Descend,
        };

    [Theory]
    [InlineData("all")]
    [InlineData("sorted")]
    [InlineData("filtered")]
    [InlineData("stream")]
    [InlineData("reading transaction")]
    [InlineData("writing transaction")]
    [InlineData("leader")]
    [InlineData("observer")]
    [InlineData("leases")]
    [InlineData("keys of a lease")]
    [InlineData("hash")]
    [InlineData("hash of revision")]
    [InlineData("earlier count")]
    [InlineData("earlier page")]
    [InlineData("comparison")]
    [InlineData("comparison before a write")]
    [InlineData("nested comparison")]
    [InlineData("read of deleted keys")]
    [InlineData("delete of deleted keys")]
    public async Task A_long_read_waits_for_a_place_and_short_reads_do_not(string kind)
    {
        var places = server.Services.GetRequiredService<EtcdStore>().LongReads.Long;
        for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
        {
            await places.OccupyAsync("other", default);
        }

        var read = kind switch
        {
            "leases" => server.Lease.LeaseLeasesAsync(new()).ResponseAsync,
            "keys of a lease" => server.Lease.LeaseTimeToLiveAsync(new() { ID = 1, Keys = true }).ResponseAsync,
            _ => ReadAsync(kind),
        };
        try
        {
            await Wait.UntilAsync(() => places.HasWaitingBesides("other") || read.IsCompleted, "the read arrives");
            await server.Kv.RangeAsync(new(All) { Limit = 500 }).ResponseAsync.WaitAsync(Wait.Bound);
            await server.Kv.RangeAsync(new(All) { CountOnly = true }).ResponseAsync.WaitAsync(Wait.Bound);
            await server.ListAsync("many/999").WaitAsync(Wait.Bound);

            Assert.False(read.IsCompleted);
        }
        finally
        {
            for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
            {
                places.Vacate();
            }
        }

        await read.WaitAsync(Wait.Bound);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_read_of_a_thousand_keys_takes_turns_and_one_of_a_hundred_does_not(bool isTransaction)
    {
        var places = server.Services.GetRequiredService<EtcdStore>().LongReads.Short;
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            await places.OccupyAsync("other", default);
        }

        var range = new RangeRequest(Newest) { Key = EtcdServer.Bytes("many/9") };
        Task read = isTransaction
            ? server.Kv.TxnAsync(new() { Success = { new RequestOp { RequestRange = range } } }).ResponseAsync
            : server.Kv.RangeAsync(range).ResponseAsync;
        try
        {
            await Wait.UntilAsync(() => places.HasWaitingBesides("other") || read.IsCompleted, "the read arrives");
            await server.ListAsync("many/99").WaitAsync(Wait.Bound);

            Assert.False(read.IsCompleted);
        }
        finally
        {
            for (var i = 0; i < Environment.ProcessorCount; i++)
            {
                places.Vacate();
            }
        }

        await read.WaitAsync(Wait.Bound);
    }

    [Fact]
    public async Task A_lock_with_a_long_queue_waits_for_a_place_before_it_writes()
    {
        var places = server.Services.GetRequiredService<EtcdStore>().LongReads.Long;
        for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
        {
            await places.OccupyAsync("other", default);
        }

        try
        {
            var before = await server.Kv.RangeAsync(new(All) { CountOnly = true });
            using var call = server.Lock.LockAsync(new() { Name = EtcdServer.Bytes("many") });
            await Wait.UntilAsync(() => places.HasWaitingBesides("other"), "the lock waits");

            Assert.Equal(before.Count, (await server.Kv.RangeAsync(new(All) { CountOnly = true })).Count);
            call.Dispose();
            await Wait.UntilAsync(() => !places.HasWaitingBesides("other"), "the lock has left");
        }
        finally
        {
            for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
            {
                places.Vacate();
            }
        }
    }

    [Fact]
    public async Task An_observer_searches_only_for_a_new_leader_and_takes_a_place_for_that()
    {
        foreach (var part in Enumerable.Range(0, LeaseQueue.FewObservedKeys + 2).Chunk(128))
        {
            var puts = part.Select(static i => new RequestOp
            {
                RequestPut = new() { Key = EtcdServer.Bytes($"vote/{i:d4}") },
            });
            await server.Kv.TxnAsync(new() { Success = { puts } });
        }

        var leader = EtcdServer.Bytes("vote/0000");
        using var call = server.Election.Observe(new() { Name = EtcdServer.Bytes("vote") });
        Assert.Equal(leader, (await NextAsync()).Kv.Key);
        var places = server.Services.GetRequiredService<EtcdStore>().LongReads.Long;
        for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
        {
            await places.OccupyAsync("other", default);
        }

        Task<LeaderResponse> next;
        try
        {
            await server.Kv.PutAsync(new() { Key = EtcdServer.Bytes("vote/0500") });
            await server.Kv.PutAsync(new() { Key = leader, Value = EtcdServer.Bytes("new") });
            Assert.Equal("new", (await NextAsync()).Kv.Value.ToStringUtf8());

            await server.Kv.DeleteRangeAsync(new() { Key = leader });
            next = NextAsync();
            await Wait.UntilAsync(() => places.HasWaitingBesides("other") || next.IsCompleted, "the observer wakes");
            Assert.False(next.IsCompleted);
        }
        finally
        {
            for (var i = 0; i < WorkClass.LongRange.Concurrency; i++)
            {
                places.Vacate();
            }
        }

        Assert.Equal("vote/0001", (await next).Kv.Key.ToStringUtf8());

        async Task<LeaderResponse> NextAsync()
        {
            Assert.True(await call.ResponseStream.MoveNext(default).WaitAsync(Wait.Bound));
            return call.ResponseStream.Current;
        }
    }

    [Fact]
    public void The_head_of_a_long_queue_is_found_without_a_list()
    {
        var store = server.Services.GetRequiredService<EtcdStore>();
        var head = LeaseQueue.Head(new LeaseQueue(store, "many"u8.ToArray()).Range);

        var found = store.Range(store.View, head);

        Assert.InRange(Allocations.Of(() => store.Range(store.View, head)), 0, LongReads.FewKeys);
        Assert.Equal(
            ("many/0", true),
            (System.Text.Encoding.UTF8.GetString(Assert.Single(found.Items).KeySpan), found.More)
        );
    }

    private static async Task FirstAsync<T>(AsyncServerStreamingCall<T> call)
    {
        using (call)
        {
            Assert.True(await call.ResponseStream.MoveNext(default));
        }
    }

    private Task ReadAsync(string kind)
    {
        var sorted = new RequestOp { RequestRange = Newest };
        var put = new RequestOp { RequestPut = new() { Key = EtcdServer.Bytes("one") } };
        var election = new LeaderRequest { Name = EtcdServer.Bytes("many") };
        var compare = new Compare { Key = All.Key, RangeEnd = All.RangeEnd };
        var earlier = new RangeRequest(All) { Revision = 2 };
        var (gone, goneEnd) = (EtcdServer.Bytes("gone/"), EtcdServer.Bytes("gone0"));
        return kind switch
        {
            "all" => server.Kv.RangeAsync(All).ResponseAsync,
            "sorted" => server.Kv.RangeAsync(Newest).ResponseAsync,
            "filtered" => server.Kv.RangeAsync(new(All) { Limit = 1, MinModRevision = 2 }).ResponseAsync,
            "stream" => FirstAsync(server.Kv.RangeStream(All)),
            "reading transaction" => server.Kv.TxnAsync(new() { Success = { sorted } }).ResponseAsync,
            "writing transaction" => server.Kv.TxnAsync(new() { Success = { put, sorted } }).ResponseAsync,
            "hash" => server.Maintenance.HashAsync(new()).ResponseAsync,
            "hash of revision" => server.Maintenance.HashKVAsync(new()).ResponseAsync,
            "earlier count" => server.Kv.RangeAsync(new(earlier) { CountOnly = true }).ResponseAsync,
            "earlier page" => server.Kv.RangeAsync(new(earlier) { Limit = 1 }).ResponseAsync,
            "comparison" => server.Kv.TxnAsync(new() { Compare = { compare } }).ResponseAsync,
            "comparison before a write" => server
                .Kv.TxnAsync(new() { Compare = { compare }, Success = { put } })
                .ResponseAsync,
            "nested comparison" => server
                .Kv.TxnAsync(new() { Success = { new RequestOp { RequestTxn = new() { Compare = { compare } } } } })
                .ResponseAsync,
            "read of deleted keys" => server.Kv.RangeAsync(new() { Key = gone, RangeEnd = goneEnd }).ResponseAsync,
            "delete of deleted keys" => server
                .Kv.DeleteRangeAsync(new() { Key = EtcdServer.Bytes("going/"), RangeEnd = EtcdServer.Bytes("going0") })
                .ResponseAsync,
            "leader" => server.Election.LeaderAsync(election).ResponseAsync,
            _ => FirstAsync(server.Election.Observe(election)),
        };
    }

    public sealed class FilledServer : EtcdServer, IAsyncLifetime
    {
        async ValueTask IAsyncLifetime.InitializeAsync()
        {
            await InitializeAsync();
            foreach (var part in Enumerable.Range(0, LongReads.FewKeys + 1).Chunk(128))
            {
                await Task.WhenAll(
                    part.Select(i => Lease.LeaseGrantAsync(new() { ID = i + 1, TTL = 86_400 }).ResponseAsync)
                );
                var puts = part.Select(static i => new RequestOp
                {
                    RequestPut = new() { Key = Bytes($"many/{i}"), Lease = 1 },
                });
                await Kv.TxnAsync(new() { Success = { puts } });
            }

            // A deleted key among existing ones counts as an eighth of these.
            var store = Services.GetRequiredService<EtcdStore>();
            foreach (var part in Enumerable.Range(0, 18 * LongReads.FewKeys).Chunk(2000))
            {
                var puts = part.Select(static i => new Concord.Mvcc.PutOperation(Gone(i), default));
                var deletes = part.Where(static i => i % 25 != 0)
                    .Select(static i => new Concord.Mvcc.DeleteOperation(Concord.Mvcc.KeyRange.Single(Gone(i))));
                await store.WriteAsync(null, new([], [.. puts], []), default);
                await store.WriteAsync(null, new([], [.. deletes], []), default);
            }

            // The test that deletes has a half of its own.
            static ReadOnlyMemory<byte> Gone(int i) =>
                Bytes($"{(i < 9 * LongReads.FewKeys ? "gone" : "going")}/{i:d6}").Memory;
        }
    }
}
