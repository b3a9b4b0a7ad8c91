namespace Concord.IntegrationTests.Faults;

/// <summary>
/// Tests what the simulator cannot run step by step: threads that pass the work of the replica, its inbox and the fast
/// calls to each other. A single member has code paths of its own: its writes wait for each other's flush, and its
/// reads wait for nobody.
/// </summary>
[SystemTest]
public sealed class RestlessThreadTests(ITestOutputHelper output)
{
    private static readonly int Rounds = Tier.IsLong ? 1000 : 20;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Promises_hold_while_threads_give_way_at_every_lock(int members)
    {
        using var server = new RestlessServer();
        Assert.InRange(server.Places, 300, int.MaxValue);
        await using var cluster = await ClusterProcesses.StartAsync(
            members,
            _ => MemberSite.Loopback with { Program = server.Program },
            FaultyTime.Settings
        );
        await using var time = new FaultyTime(cluster);
        for (var round = 0; round < Rounds; round++)
        {
            await time.ServesAsync();
        }

        output.WriteLine($"{server.Places} places; {await time.EndAsync()}");
    }
}
