using Concord.Client;
using Concord.Client.Registry;

namespace Concord.IntegrationTests;

[SystemTest]
public sealed class RollingRestartTests
{
    [Fact]
    public async Task Clients_spread_over_the_members_again_and_nothing_is_written()
    {
        await using var cluster = await ClusterProcesses.StartAsync(3);
        var clients = Enumerable
            .Range(0, 30)
            .Select(_ => new ConcordClient(string.Join(',', cluster.Addresses)))
            .ToList();
        using var poll = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        try
        {
            var held = await Task.WhenAll(clients.Select(RegisterAsync));
            var revision = await RevisionAsync();
            for (var member = 0; member < cluster.Count; member++)
            {
                await cluster.TerminateAsync(member);
                await UntilAsync(() => ClientsAt(member) == 0, "clients stay at a stopped member");
                await cluster.StartAsync(member);
                await cluster.LeaderAsync();
            }

            await UntilAsync(() => ClientsAt(2) >= 5, "the last member gets no clients");
            Assert.Equal(revision, await RevisionAsync());

            Task UntilAsync(Func<bool> holds, string otherwise) =>
                cluster.UntilAsync(
                    async () =>
                        await poll.WaitForNextTickAsync(TestContext.Current.CancellationToken)
                        && holds()
                        && held.All(static one => one.IsConnected),
                    otherwise
                );
        }
        finally
        {
            await Task.WhenAll(clients.Select(static one => one.DisposeAsync().AsTask()));
        }

        int ClientsAt(int member) => clients.Count(one => one.CurrentEndpoint == one.Options.Endpoints[member]);

        async Task<long> RevisionAsync() =>
            (await cluster.TryStatusAsync(await cluster.LeaderAsync()))!.Header.Revision;
    }

    private static Task<ServiceRegistration> RegisterAsync(ConcordClient client, int number) =>
        client.Registry.RegisterAsync(
            new() { Service = "shop", Id = $"i{number}" },
            new() { TimeToLive = TimeSpan.FromSeconds(30) },
            TestContext.Current.CancellationToken
        );
}
