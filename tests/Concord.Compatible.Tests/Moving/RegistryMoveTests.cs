namespace Concord.Tests.Compatible.Moving;

/// <summary>
/// Switches the registry's address under running clients. Another Concord stands in for the old registry. The clients'
/// seconds are counted and not waited for, and the output has the figures of docs/migrate/running-registry.md.
/// </summary>
public sealed class RegistryMoveTests(ITestOutputHelper output)
{
    private const int Processes = 5;

    [Theory]
    [InlineData("nacos-grpc")]
    [InlineData("nacos-http")]
    [InlineData("eureka")]
    [InlineData("consul")]
    public async Task Every_caller_gets_every_instance_back_after_a_switch_and_misses_none_with_stand_ins(string client)
    {
        var fleet = Enumerable.Range(8001, Processes).Select(port => Create(client, port)).ToList();
        try
        {
            await using var old = await AdapterHost.StartAsync();
            foreach (var process in fleet)
            {
                await process.RegisterAsync(old);
            }

            await RunAsync(fleet, old);
            await using var next = await AdapterHost.StartAsync();

            var seconds = await RunAsync(fleet, next);

            Assert.True(seconds > 0, "The callers have kept the old registry's list.");
            output.WriteLine($"{client}: all lists are complete {seconds} s after the switch");

            await using var prepared = await AdapterHost.StartAsync();
            foreach (var port in fleet.Select(static one => one.Port))
            {
                await prepared.CliAsync(
                    "service",
                    "register",
                    "shop",
                    "--id",
                    $"stand-in-{port}",
                    "--address",
                    $"http://127.0.0.1:{port}"
                );
            }

            Assert.True(await RunAsync(fleet, prepared) == 0, "The stand-ins have not closed the gap.");
        }
        finally
        {
            fleet.ForEach(static one => one.Dispose());
        }
    }

    private static ReplayedProcess Create(string client, int port) =>
        client switch
        {
            "nacos-grpc" => new NacosGrpcProcess(port),
            "nacos-http" => new NacosHttpProcess(port),
            "eureka" => new EurekaProcess(port),
            _ => new ConsulProcess(port),
        };

    /// <summary>Returns the second from which all lists stay complete, or 0 if they always were.</summary>
    private static async Task<int> RunAsync(List<ReplayedProcess> fleet, AdapterHost registry)
    {
        var (ports, completeAt) = (fleet.ConvertAll(static one => one.Port), 0);
        for (var second = 1; second <= 3 * (fleet[0].BeatSeconds + fleet[0].PollSeconds); second++)
        {
            // This order is the worst case: a poll just misses the registration of the same second.
            await Task.WhenAll(Due(second, fleet[0].PollSeconds).Select(one => one.PollAsync(registry)));
            await Task.WhenAll(Due(second, fleet[0].BeatSeconds).Select(one => one.BeatAsync(registry)));
            await Task.WhenAll(fleet.Where(static one => one.PollSeconds == 0).Select(one => one.PollAsync(registry)));
            if (!fleet.TrueForAll(one => one.Known.SetEquals(ports)))
            {
                completeAt = second + 1;
            }
        }

        Assert.All(fleet, one => Assert.Equal(ports, one.Known.Order()));
        return completeAt;

        // The processes are spread over the interval. The first one was due just before the switch.
        IEnumerable<ReplayedProcess> Due(int second, int interval) =>
            fleet.Where((_, at) => interval > 0 && (second + (at * interval / Processes)) % interval == 0);
    }
}
