using System.Collections.Concurrent;
using Concord.Client.Coordination;
using Concord.Client.Kv;
using Concord.Client.Leases;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using KeyValue = Concord.Protocol.Etcd.KeyValue;

namespace Concord.Tests.Client.Coordination;

/// <summary>A holder watches its key, to notice when somebody deletes it.</summary>
public sealed class GrantWatchTests
{
    private const long Held = 5;
    private const long Compacted = 50;
    private const long Newest = 100;

    private readonly ConcurrentQueue<long> _starts = [];
    private readonly TaskCompletionSource _isSettled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _reads;

    /// <summary>
    /// Otherwise a lock that is held for long would keep the servers busy from the first compaction on.
    /// </summary>
    [Fact]
    public async Task After_a_compaction_the_watch_goes_on_from_the_newest_revision()
    {
        var options = TestClients.Options(new Uri("http://10.0.0.1:2379"));
        var invoker = MemoryEndpoint.Invoker(options, Answer);
        await using var watches = new WatchStream(invoker, options);
        await using var renewals = new LeaseStream(invoker, options);
        var calls = new CoordinationCalls(
            invoker,
            new KvClient(invoker, watches),
            new LeasesClient(invoker, renewals),
            options
        );
        var stop = TestContext.Current.CancellationToken;
        var entry = await QueueEntry.JoinAsync(calls, "l", "", TimeSpan.FromMinutes(1), stop);

        await using var held = new LockGrant(calls, "l", entry, Held);
        await _isSettled.Task.WaitAsync(Wait.Bound, stop);

        Assert.Single(_starts, static start => start < Compacted);
        Assert.False(held.Lost.IsCancellationRequested);
    }

    private IEnumerable<object> Answer(object request)
    {
        switch (request)
        {
            case LeaseGrantRequest grant:
                return [new LeaseGrantResponse { ID = 1, TTL = grant.TTL }];
            case LeaseRevokeRequest:
                return [new LeaseRevokeResponse()];
            case TxnRequest:
                return
                [
                    new TxnResponse
                    {
                        Header = new() { Revision = Held },
                        Succeeded = true,
                        Responses = { new ResponseOp { ResponsePut = new() } },
                    },
                ];
            case RangeRequest range:
                Interlocked.Increment(ref _reads);
                return
                [
                    new RangeResponse
                    {
                        Header = new() { Revision = Newest },
                        Count = 1,
                        Kvs =
                        {
                            new KeyValue
                            {
                                Key = range.Key,
                                Value = ByteString.Empty,
                                CreateRevision = Held,
                                ModRevision = Held,
                            },
                        },
                    },
                ];
            case WatchRequest { CreateRequest: { } create }:
                return Watch(create.StartRevision);
            default:
                return [];
        }
    }

    private IEnumerable<object> Watch(long start)
    {
        _starts.Enqueue(start);
        var opened = new WatchResponse
        {
            Header = new() { Revision = Newest },
            WatchId = _starts.Count,
            Created = true,
        };
        if (start < Compacted)
        {
            return
            [
                opened,
                new WatchResponse
                {
                    Header = new(),
                    WatchId = opened.WatchId,
                    Canceled = true,
                    CompactRevision = Compacted,
                },
            ];
        }

        // One read comes from the watch, which lists its range again. The other one comes from the holder.
        if (Volatile.Read(ref _reads) >= 2)
        {
            _isSettled.TrySetResult();
        }

        return [opened];
    }
}
