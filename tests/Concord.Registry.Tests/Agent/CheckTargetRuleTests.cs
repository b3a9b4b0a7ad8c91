using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Concord.Agent;
using Concord.Agent.Checks;
using Concord.Checks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

/// <summary>Which addresses the checks of an agent may connect to, and for which instances.</summary>
public sealed class CheckTargetRuleTests : IDisposable
{
    private static readonly CheckSpec Port = new(CheckKind.Tcp, "127.0.0.1:80", "", 1000, 5000, 2, 3);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("concord-agent-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void The_host_is_loopback_and_what_its_interfaces_have()
    {
        var own = new OwnAddresses(TimeProvider.System);
        Assert.All(["127.0.0.1", "127.9.8.7", "::1"], address => Assert.True(own.Contains(IPAddress.Parse(address))));
        Assert.All(["192.0.2.1", "10.255.255.254", "169.254.169.254", "0.0.0.0", "fd00:1:2:3::4"], address =>
            Assert.False(own.Contains(IPAddress.Parse(address)))
        );
        Assert.All(
            NetworkInterface.GetAllNetworkInterfaces().SelectMany(static one => one.GetIPProperties().UnicastAddresses),
            one => Assert.True(own.Contains(one.Address))
        );
    }

    [Fact]
    public async Task The_own_host_may_be_reached_and_other_private_networks_only_if_they_are_named()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var check = new CheckSpec(CheckKind.Tcp, listener.LocalEndpoint.ToString()!, "", 1000, 5000, 2, 3);
        using (
            var probes = new HealthProbes(
                TestAdmission.Create(),
                new([], [], "remedy", new OwnAddresses(TimeProvider.System).Contains)
            )
        )
        {
            Assert.Equal(ProbeResult.Passing, await probes.RunAsync(check, default));
            Assert.EndsWith(
                "remedy",
                (await probes.RunAsync(check with { Target = "10.255.255.254:80" }, default)).Reason,
                StringComparison.Ordinal
            );
        }

        using (var probes = new HealthProbes(TestAdmission.Create(), new([], [], "remedy")))
        {
            Assert.EndsWith("remedy", (await probes.RunAsync(check, default)).Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_registration_through_the_agent_is_remembered_by_its_generation_after_a_restart()
    {
        var seen = Seen();
        Assert.False(seen.Allows("web", "a", 7, Port));
        seen.Note("Web", "a", 7);
        seen.Note("web", "b", 8);
        seen.Note("web", "b", 9);

        seen = Seen();
        Assert.False(
            seen.Allows("web", "a", 8, Port) || seen.Allows("web", "b", 8, Port) || seen.Allows("web", "A", 7, Port)
        );
        Assert.True(seen.Allows("web", "a", 7, Port) && seen.Allows("web", "b", 9, Port));

        File.WriteAllText(Path.Combine(_folder.FullName, "registrations.json"), "[{\"service\":");
        Assert.False(Seen().Allows("web", "a", 7, Port));
    }

    [Fact]
    public void After_a_restore_an_earlier_registration_is_checked_and_a_reused_generation_gets_no_other_target()
    {
        var (seen, other) = (Seen(), Port with { Target = "127.0.0.1:81" });
        seen.Note("web", "a", 7);
        Assert.True(seen.Allows("web", "a", 7, Port));
        seen.Retry();

        seen = Seen();
        Assert.False(seen.Allows("web", "a", 7, other) || seen.Allows("web", "a", 8, Port));
        Assert.True(seen.Allows("web", "a", 5, Port));

        // A process of this host may get the same number again.
        seen.Note("web", "a", 7);
        Assert.True(seen.Allows("web", "a", 7, other));
    }

    [Fact]
    public void A_registration_that_the_disk_refuses_is_written_later()
    {
        var obstacle = _folder.CreateSubdirectory("registrations.json.new");
        var seen = Seen();
        seen.Note("web", "a", 7);
        Assert.False(Seen().Allows("web", "a", 7, Port));

        obstacle.Delete();
        seen.Retry();

        Assert.True(Seen().Allows("web", "a", 7, Port));
    }

    [Fact]
    public void An_instance_that_is_still_checked_outlives_the_many_that_came_and_went()
    {
        var entries = Enumerable
            .Range(1, CheckTable.InstancesMax)
            .Select(static number => $$"""{"service":"job","id":"j{{number}}","generation":{{number}}}""");
        File.WriteAllText(Path.Combine(_folder.FullName, "registrations.json"), $"[{string.Join(',', entries)}]");
        var seen = Seen();
        Assert.True(seen.Allows("job", "j1", 1, Port));

        seen.Note("job", "new", 20_000);

        Assert.True(seen.Allows("job", "j1", 1, Port) && seen.Allows("job", "new", 20_000, Port));
        Assert.False(seen.Allows("job", "j2", 2, Port));
    }

    [Theory]
    [InlineData("--check-private-targets", "10.0.0.0/40", "is not a network")]
    [InlineData("--check-redirect-hosts", "http://a/", "is not a host")]
    public async Task Settings_that_cannot_work_name_the_remedy(string option, string value, string said)
    {
        var output = new StringWriter();
        var command = AgentCommand.Create(static (_, _) => throw new InvalidOperationException("It started."));
        Assert.Equal(1, await command.Parse(["--name", "a", option, value]).InvokeAsync(new() { Error = output }));
        Assert.Contains(option, output.ToString(), StringComparison.Ordinal);
        Assert.Contains(said, output.ToString(), StringComparison.Ordinal);
    }

    private SeenRegistrations Seen() =>
        new(
            new AgentOptions
            {
                Name = "a",
                Endpoints = [],
                Listen = new(IPAddress.Loopback, 0),
                GossipListen = new(IPAddress.Loopback, 0),
                DataDir = _folder.FullName,
            },
            new AgentLog(NullLogger.Instance)
        );
}
