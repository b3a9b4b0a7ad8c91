using Concord.Client;
using Concord.Client.Balancing;
using Concord.Protocol.Etcd;
using Concord.Tests.Client.Balancing;
using Concord.Tests.Etcd;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

/// <summary>People write a very long time when they mean "never". The timers of .NET refuse such times.</summary>
public sealed class LongTimeTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    private static readonly TimeSpan Never = TimeSpan.MaxValue;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>The client checks an endpoint before a write only if it has another one.</summary>
    private ConcordClientOptions Options => TestClients.Options(new(server.Url), TestClients.Dead());

    [Fact]
    public async Task A_client_with_the_longest_times_writes()
    {
        await using var client = new ConcordClient(
            Options with
            {
                ConnectTimeout = Never,
                CallTimeout = Never,
                SilenceLimit = Never,
                BackoffMax = Never,
                KeepAliveInterval = Never,
                KeepAliveTimeout = Never,
            }
        );

        await client.Kv.PutAsync("long", "1", cancellationToken: Stop);

        Assert.Equal(1, (await client.Kv.GetAsync("long", cancellationToken: Stop))!.Version);
    }

    [Fact]
    public async Task A_call_may_have_a_deadline_in_a_year()
    {
        await using var client = new ConcordClient(Options);

        var granted = await new Lease.LeaseClient(client.Invoker).LeaseGrantAsync(
            new() { TTL = 60 },
            deadline: DateTime.UtcNow.AddYears(1),
            cancellationToken: Stop
        );

        Assert.Equal(60, granted.TTL);
    }

    [Fact]
    public async Task A_lock_and_a_barrier_may_wait_for_the_longest_time()
    {
        await using var client = new ConcordClient(Options);

        await using var held = await client.Locks.TryAcquireAsync("long-wait", new() { Wait = Never }, Stop);
        await using var pass = await client.Barriers.EnterAsync("long-round", 1, new() { Wait = Never }, Stop);

        Assert.NotNull(held);
        Assert.True(pass.Round > 0);
    }

    [Fact]
    public void A_pool_may_keep_its_last_instances_forever()
    {
        var time = new FakeTimeProvider();
        using var pool = new EndpointPool(Fleet.Service, new() { EmptyGrace = Never, TimeProvider = time });
        pool.Update(Fleet.View(Fleet.Instances(3)));
        time.Advance(TimeSpan.FromSeconds(1));

        pool.Update(Fleet.View());
        time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(3, pool.Endpoints.Count);
    }

    [Theory]
    [InlineData(-1, 5)]
    [InlineData(250 * 86_400, 0)]
    public void An_average_is_forgotten_after_months_but_not_for_a_late_reader(int seconds, double expected)
    {
        var (average, start, decay) = (new DecayingAverage(), TimeSpan.FromHours(1), TimeSpan.FromSeconds(10));
        average.ObservePeak(5, start, decay);

        Assert.Equal(expected, average.Read(start + TimeSpan.FromSeconds(seconds), decay));
    }

    [Fact]
    public void A_time_for_pings_that_is_too_short_is_refused_by_its_name()
    {
        var options = Options with { KeepAliveTimeout = TimeSpan.FromMilliseconds(500) };

        Assert.Equal(
            "KeepAliveTimeout is 00:00:00.5000000: set 1 second or more.",
            Assert.Throws<ArgumentException>(options.Validate).Message
        );
    }
}
