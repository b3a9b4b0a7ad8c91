using System.Globalization;
using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Protocol.Etcd;
using Concord.Tests.Client;
using Concord.Tests.Etcd;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using static Concord.Tests.Etcd.EtcdServer;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Hosting;

/// <summary>The calls of a lock bypass the web server, unless they would have to wait for a place.</summary>
public sealed class BypassLockTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    internal static readonly byte[] Grant = Block([0x04, .. Text("/etcdserverpb.Lease/LeaseGrant")]);
    internal static readonly byte[] Revoke = Block([0x04, .. Text("/etcdserverpb.Lease/LeaseRevoke")]);
    private static readonly byte[] Txn = Block("Txn");

    /// <summary>The transaction with which etcd's Go client enters the queue of a lock.</summary>
    internal static TxnRequest Enter(string name, long lease = 0)
    {
        var key = Bytes(string.Create(CultureInfo.InvariantCulture, $"{name}/{lease:x}"));
        return new()
        {
            Compare =
            {
                new Compare
                {
                    Key = key,
                    Target = Compare.Types.CompareTarget.Create,
                    CreateRevision = 0,
                },
            },
            Success =
            {
                new RequestOp
                {
                    RequestPut = new() { Key = key, Lease = lease },
                },
                Queue(name, limit: 1),
            },
            Failure =
            {
                new RequestOp { RequestRange = new() { Key = key } },
                Queue(name, limit: 1),
            },
        };
    }

    [Fact]
    public async Task A_lock_is_taken_and_released_without_Kestrel()
    {
        using var client = await ConnectAsync(new(server.Url));
        var (first, entered) = await TakeAsync(bypasses: false);
        var (second, behind) = await TakeAsync(bypasses: true);
        Assert.Equal((first, first), (Holder(entered), Holder(behind)));

        await CallAsync(client, Revoke, new LeaseRevokeRequest { ID = first }, false, LeaseRevokeResponse.Parser);
        Assert.Equal(second, Holder(await CallAsync(client, Txn, Enter("taken", second), true, TxnResponse.Parser)));

        await CallAsync(client, Revoke, new LeaseRevokeRequest { ID = second }, true, LeaseRevokeResponse.Parser);
        var left = await CallAsync(
            client,
            Txn,
            new TxnRequest { Success = { Queue("taken") } },
            true,
            TxnResponse.Parser
        );
        Assert.Empty(left.Responses[0].ResponseRange.Kvs);

        async Task<(long Lease, TxnResponse Entered)> TakeAsync(bool bypasses)
        {
            var asked = new LeaseGrantRequest { TTL = 600 };
            var lease = await CallAsync(client, Grant, asked, bypasses, LeaseGrantResponse.Parser);
            Assert.Equal(600, lease.TTL);
            return (lease.ID, await CallAsync(client, Txn, Enter("taken", lease.ID), bypasses, TxnResponse.Parser));
        }

        static long Holder(TxnResponse answer) => Assert.Single(answer.Responses[1].ResponseRange.Kvs).Lease;
    }

    [Fact]
    public async Task A_repeated_call_for_a_lease_gets_the_error_that_Kestrel_gives()
    {
        (byte[] Block, IMessage Request, string Error)[] calls =
        [
            (Grant, new LeaseGrantRequest { TTL = long.MaxValue }, "etcdserver: too large lease TTL"),
            (Revoke, new LeaseRevokeRequest(), "etcdserver: requested lease not found"),
            (Revoke, new LeaseRevokeRequest { ID = 12_345 }, "etcdserver: requested lease not found"),
        ];
        foreach (var (block, request, error) in calls)
        {
            using var client = await ConnectAsync(new(server.Url));
            var (first, second) = (await client.CallAsync(block, request), await client.CallAsync(block, request));

            Assert.Equal((false, true, error), (first.HasBypassed, second.HasBypassed, first.Status.Text));
            Assert.Equal(first.Status, second.Status);
        }
    }

    [Fact]
    public async Task A_grant_with_the_method_GET_is_refused_also_when_it_is_repeated()
    {
        // The first field of a block is the method.
        byte[] get = [0x82, .. Grant[1..]];
        var request = new LeaseGrantRequest { ID = 54_321, TTL = 600 };
        using var client = await ConnectAsync(new(server.Url));

        await client.CallAsync(get, request);
        await client.CallAsync(get, request);

        Assert.Null(server.Services.GetRequiredService<EtcdStore>().View.LeaseTtl(new(request.ID)));
    }

    [Fact]
    public async Task Deleted_keys_do_not_make_a_queue_long_but_waiting_ones_do()
    {
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync(Txn, Enter("busy"));
        for (var first = 0; first < 3_000; first += 100)
        {
            var puts = Enumerable.Range(first, 100).Select(static i => new PutRequest { Key = Bytes($"busy/{i}") });
            await client.CallAsync(
                Txn,
                new TxnRequest { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } }
            );
        }

        await CallAsync(client, Txn, Enter("busy"), bypasses: false, TxnResponse.Parser);
        await client.CallAsync(
            Block("DeleteRange"),
            new DeleteRangeRequest { Key = Bytes("busy/"), RangeEnd = Bytes("busy0") }
        );
        await CallAsync(client, Txn, Enter("busy"), bypasses: true, TxnResponse.Parser);
    }

    [Fact]
    public async Task A_transaction_that_needs_a_scarce_place_goes_to_Kestrel()
    {
        for (var i = 0; i < 40; i++)
        {
            await server.PutAsync($"long-keys/{i}{new string('x', 1_100)}", "");
        }

        var put = new RequestOp { RequestPut = new() { Key = Bytes("listed/a") } };
        var head = Queue("listed", limit: 1);
        TxnRequest[] requests =
        [
            new() { Success = { put, Queue("listed") } },
            new() { Success = { put, head }, Failure = { head, head } },
            new() { Success = { Queue("long-keys") } },
        ];
        using var client = await ConnectAsync(new(server.Url), streamWindow: 1 << 20);
        client.Allow(null, 1 << 20);
        await client.CallAsync(Txn, Enter("listed"));
        foreach (var request in requests)
        {
            await CallAsync(client, Txn, request, bypasses: false, TxnResponse.Parser);
        }
    }

    /// <summary>Kestrel knows the address, so the lock then takes turns with those of other clients.</summary>
    [Fact]
    public async Task A_lock_goes_to_Kestrel_while_all_places_for_locks_are_taken()
    {
        using var client = await ConnectAsync(new(server.Url));
        await client.CallAsync(Txn, Enter("crowded"));
        var writes = server.Services.GetRequiredService<EtcdStore>().ListingWrites;
        var applied = new TaskCompletionSource<int>();
        var others = Enumerable
            .Range(0, WorkClass.LockWrite.Concurrency)
            .Select(_ => writes.WriteAsync<int>(passes: 0, null, () => new(applied.Task), default).AsTask())
            .ToList();

        var call = client.Write(Txn, Enter("crowded"));
        await CallAsync(client, Txn, new TxnRequest { Success = { Queue("crowded") } }, true, TxnResponse.Parser);
        applied.SetResult(0);
        await Task.WhenAll(others).WaitAsync(Wait.Bound);
        await client.ReadUntilAsync(() => call.IsOver);

        Assert.Equal((false, "0"), (call.HasBypassed, call.Status.Code));
    }

    private static RequestOp Queue(string name, int limit = 0) =>
        new()
        {
            RequestRange = new()
            {
                Key = Bytes($"{name}/"),
                RangeEnd = Bytes($"{name}0"),
                SortTarget = RangeRequest.Types.SortTarget.Create,
                SortOrder = RangeRequest.Types.SortOrder.Ascend,
                Limit = limit,
            },
        };

    private static async Task<T> CallAsync<T>(
        StrictHttp2Client client,
        byte[] block,
        IMessage request,
        bool bypasses,
        MessageParser<T> parser
    )
        where T : IMessage<T>
    {
        var call = await client.CallAsync(block, request);
        Assert.Equal((bypasses, "0"), (call.HasBypassed, call.Status.Code));
        return parser.ParseFrom([.. call.Data.Skip(5)]);
    }
}
