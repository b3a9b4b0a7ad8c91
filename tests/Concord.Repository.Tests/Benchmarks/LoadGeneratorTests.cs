extern alias bench;

using System.Net;
using System.Security.Authentication;
using bench::Concord.Benchmarks.Commands;
using bench::Concord.Benchmarks.Http2;
using bench::Concord.Benchmarks.Load;
using Concord.Tests.Client;
using Concord.Tests.Etcd;
using Concord.Tests.Tls;

namespace Concord.Tests.Benchmarks;

/// <summary>The published figures are only true if the generator does the work that it counts.</summary>
public sealed class LoadGeneratorTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    private static readonly byte[] Mark = [.. "mark"u8];

    private DnsEndPoint Endpoint => new("127.0.0.1", new Uri(server.Url).Port);

    [Theory]
    [InlineData("put", 1)]
    [InlineData("compare-and-swap", 1)]
    [InlineData("lock", 2)]
    [InlineData("range", 0)]
    [InlineData("range-50", 0)]
    public async Task Each_step_of_a_workload_makes_its_revisions(string name, int revisionsPerStep)
    {
        await using var pool = await ConnectionPool.OpenAsync(Endpoint, 1, default);
        var workload = Workload.Find(name);
        await workload.PrepareAsync(pool[0], valueBytes: 256);
        var step = workload.Client(pool[0], client: 0, valueBytes: 256);
        await step();
        var before = (await server.GetAsync("any")).Header.Revision;

        for (var i = 0; i < 5; i++)
        {
            await step();
        }

        Assert.Equal(before + (5 * revisionsPerStep), (await server.GetAsync("any")).Header.Revision);
    }

    [Fact]
    public async Task With_TLS_the_answers_arrive_and_the_certificate_is_checked()
    {
        using var authority = new TestAuthority();
        var issued = authority.Issue("server");
        await using var secure = await TlsServer.StartAsync(new() { CertFile = issued.File, KeyFile = issued.KeyFile });
        var trusted = new TlsEndPoint("127.0.0.1", secure.Url.Port) { Trust = TlsServer.Trust(authority) };
        await using var pool = await ConnectionPool.OpenAsync(trusted, 1, default);
        var workload = Workload.Find("range-50");

        // The step throws if one of the 50 values is wrong. They need several TLS records.
        await workload.PrepareAsync(pool[0], valueBytes: 1024);
        await workload.Client(pool[0], client: 0, valueBytes: 1024)();

        await Assert.ThrowsAsync<AuthenticationException>(() =>
            ConnectionPool.OpenAsync(CommonOptions.Parse($"https://127.0.0.1:{secure.Url.Port}"), 1, default)
        );
    }

    [Fact]
    public async Task A_lock_that_somebody_else_holds_is_an_error()
    {
        await using var pool = await ConnectionPool.OpenAsync(Endpoint, 1, default);
        await server.PutAsync("bench/lock/00001/other", "");

        var step = Workload.Find("lock").Client(pool[0], client: 1, valueBytes: 0);

        await Assert.ThrowsAsync<BadAnswerException>(() => step().AsTask());
    }

    [Fact]
    public async Task A_change_is_delivered_when_each_watch_of_each_stream_has_it()
    {
        var meter = new DeliveryMeter(watchers: 5, lanes: 1);
        DeliveryMeter.Tally three = new(3),
            two = new(2);
        var round = meter.PublishAsync(Mark, static () => Task.CompletedTask, Wait.Bound, default);

        Deliver(three, Mark, times: 4);
        Deliver(two, Mark, times: 1);
        Deliver(two, [.. "older"u8], times: 1);
        Assert.Equal((2, 0), (meter.Surplus, meter.Last.Count));

        Deliver(two, Mark, times: 1);
        await round;
        Assert.Equal((2, 1), (meter.Surplus, meter.Last.Count));

        void Deliver(DeliveryMeter.Tally stream, byte[] message, int times)
        {
            for (var i = 0; i < times; i++)
            {
                stream.OnDelivery(meter, message);
            }
        }
    }

    [Fact]
    public async Task A_change_that_one_watch_does_not_get_is_an_error()
    {
        var (meter, stream) = (new DeliveryMeter(watchers: 2, lanes: 1), new DeliveryMeter.Tally(2));

        await Assert.ThrowsAsync<BadAnswerException>(() =>
            meter.PublishAsync(Mark, DeliverOnce, TimeSpan.FromMilliseconds(50), default)
        );

        Task DeliverOnce()
        {
            stream.OnDelivery(meter, Mark);
            return Task.CompletedTask;
        }
    }
}
