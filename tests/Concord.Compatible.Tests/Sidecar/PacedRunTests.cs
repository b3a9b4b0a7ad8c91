using Concord.Tests.Client;

namespace Concord.Tests.Compatible;

[SystemTest]
[LinuxOnly("its shell commands")]
public sealed class PacedRunTests : SidecarHost
{
    protected override int Members => 3;

    [Fact]
    public async Task Programs_restart_one_at_a_time_for_a_shared_key_its_revert_and_across_a_leader_change()
    {
        await Host.PublishAsync("platform/prod", """{"v":"a"}""");
        await Host.PublishAsync("orders/prod", """{"limit":1}""");
        await Host.PublishAsync("orders/default/imports", """["platform"]""");

        // The log has the value for each start, and a dash for each stop.
        Write("program", "trap 'printf - >>log; sleep 0.5; exit' TERM; printf $v >>log; while :; do sleep 0.05; done");
        const string Run = "concord run --restart --start-time 2s -- sh program";
        await using OutsideProgram first = Shell(Run),
            second = Shell(Run),
            third = Shell(Run);
        await Host.UntilPrintsAsync("config changes orders/prod", "3 of 3 applied");

        await Host.PublishAsync("platform/prod", """{"v":"b"}""");
        await UntilLogAsync("aaa-b-b-b");
        await Host.CliAsync("config", "revert", "4", "-m", "test");
        await UntilLogAsync("aaa-b-b-b-a-a-a");
        await Host.PublishAsync("platform/prod", """{"v":"c"}""");
        await UntilAsync("log", "aaa-b-b-b-a-a-a-");
        await Host.Cluster.StopAsync(await Host.Cluster.LeaderAsync());

        await UntilLogAsync("aaa-b-b-b-a-a-a-c-c-c");
    }

    private async Task UntilLogAsync(string expected)
    {
        while (Read("log").Length is var length && length < expected.Length)
        {
            await Wait.UntilAsync(() => Read("log").Length > length, "a program stops or starts");
        }

        Assert.Equal(expected, Read("log"));
    }
}
