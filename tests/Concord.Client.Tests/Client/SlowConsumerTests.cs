using Concord.Client;
using Concord.Client.Registry;
using Concord.Tests.Cli;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

public sealed class SlowConsumerTests
{
    /// <summary>The server must not count as silent while the consumer does not read.</summary>
    [Fact]
    public async Task A_slow_consumer_gets_the_next_event_and_keeps_its_connection()
    {
        var time = new FakeTimeProvider();
        await using var server = await FakeConcord.StartAsync();
        await using var client = new ConcordClient(
            TestClients.Options(new Uri(server.Endpoint)) with
            {
                TimeProvider = time,
            }
        );
        await using var watch = client
            .Registry.WatchAsync(InstanceFilter.Of("shop"), TestContext.Current.CancellationToken)
            .GetAsyncEnumerator(TestContext.Current.CancellationToken);
        Assert.True(await watch.MoveNextAsync());
        Assert.IsType<ServiceWatchEvent.Full>(watch.Current);

        time.Advance(TimeSpan.FromHours(1));

        Assert.True(await watch.MoveNextAsync());
        Assert.IsType<ServiceWatchEvent.Changed>(watch.Current);
    }
}
