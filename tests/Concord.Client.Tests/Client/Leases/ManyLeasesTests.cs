using Concord.Client.Leases;
using Concord.Protocol.Etcd;

namespace Concord.Tests.Client.Leases;

/// <summary>A client that holds leases for a whole fleet.</summary>
[ResourceTest]
public sealed class ManyLeasesTests
{
    private const int Leases = 100_000;

    /// <summary>If an answer cost more with each lease that waits, this would take minutes.</summary>
    [Fact]
    public async Task A_hundred_thousand_leases_are_renewed_round_after_round()
    {
        var time = new Clock();
        var options = TestClients.Options(new Uri("http://10.0.0.1:2379")) with { TimeProvider = time };
        long last = 0;
        var invoker = MemoryEndpoint.Invoker(options, request => request switch
            {
                LeaseGrantRequest grant => [new LeaseGrantResponse { ID = ++last, TTL = grant.TTL }],
                LeaseKeepAliveRequest renewal => [new LeaseKeepAliveResponse { ID = renewal.ID, TTL = 15 }],
                _ => [new LeaseRevokeResponse()],
            });
        await using var stream = new LeaseStream(invoker, options);
        var leases = new List<KeptLease>();
        for (var i = 0; i < Leases; i++)
        {
            leases.Add(await stream.GrantAsync(15, TestContext.Current.CancellationToken));
        }

        var full = leases[0].Remaining;

        for (var round = 0; round < 3; round++)
        {
            time.Seconds += 5;
            stream.Wake();
            await Wait.UntilAsync(
                () => leases.TrueForAll(lease => lease.Remaining == full),
                $"all are renewed in round {round}"
            );
        }

        Assert.DoesNotContain(leases, lease => lease.Lost.IsCancellationRequested);
    }

    /// <summary>
    /// A clock that the test moves. Its timers never fire. The usual fake clock checks all timers whenever one is set.
    /// </summary>
    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Seconds * TimestampFrequency;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            new Timer();

        private sealed class Timer : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => true;

            public void Dispose() { }

            public ValueTask DisposeAsync() => ValueTask.CompletedTask;
        }
    }
}
