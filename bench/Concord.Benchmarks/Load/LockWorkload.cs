using System.Globalization;
using Concord.Benchmarks.Http2;
using Concord.Protocol.Etcd;

namespace Concord.Benchmarks.Load;

/// <summary>
/// Each client takes and releases a lock of its own. It gets a lease, enters the queue with the transaction of etcd's
/// Go client, and revokes the lease. It must be the first in the queue each time.
/// </summary>
internal sealed class LockWorkload() : Workload("lock", "a lock that is taken and released, with three writes")
{
    private const long TtlSeconds = 60;

    public override ClientStep Client(Http2Connection connection, int client, int valueBytes)
    {
        var grant = new UnaryCall<LeaseGrantResponse>(connection, EtcdMethods.LeaseGrant, LeaseGrantResponse.Parser);
        var enter = new UnaryCall<TxnResponse>(connection, EtcdMethods.Txn, TxnResponse.Parser);
        var revoke = new UnaryCall<LeaseRevokeResponse>(
            connection,
            EtcdMethods.LeaseRevoke,
            LeaseRevokeResponse.Parser
        );
        var name = $"bench/lock/{client:d5}";
        var (absent, put, own) = (
            new Compare { Target = Compare.Types.CompareTarget.Create, CreateRevision = 0 },
            new PutRequest(),
            new RangeRequest()
        );
        var first = new RequestOp
        {
            RequestRange = new()
            {
                Key = Key($"{name}/"),
                RangeEnd = Key($"{name}0"),
                SortTarget = RangeRequest.Types.SortTarget.Create,
                SortOrder = RangeRequest.Types.SortOrder.Ascend,
                Limit = 1,
            },
        };
        var request = new TxnRequest
        {
            Compare = { absent },
            Success =
            {
                new RequestOp { RequestPut = put },
                first,
            },
            Failure =
            {
                new RequestOp { RequestRange = own },
                first,
            },
        };
        return async () =>
        {
            var lease = put.Lease = (await grant.CallAsync(new LeaseGrantRequest { TTL = TtlSeconds })).ID;
            absent.Key = put.Key = own.Key = Key(string.Create(CultureInfo.InvariantCulture, $"{name}/{lease:x}"));
            var queue = (await enter.CallAsync(request)).Responses[1].ResponseRange.Kvs;
            await revoke.CallAsync(new LeaseRevokeRequest { ID = lease });
            if (queue is not [var holder] || holder.Lease != lease)
            {
                throw new BadAnswerException("a lock was not free although nobody else takes it");
            }
        };
    }
}
