namespace Concord.IntegrationTests;

/// <summary>Each server has a network namespace with only a loopback interface.</summary>
[SystemTest]
public sealed class ListenAddressTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("http://localhost:2380", false)]
    [InlineData("http://[::]:2380", true)]
    [InlineData("http://[::]:2380,http://0.0.0.0:2380", true)]
    public async Task The_peer_port_is_reached_over_IPv4(string urls, bool hasIPv6)
    {
        await using var server = await StartAsync("--listen-peer-urls", urls, hasIPv6);
        await server.WaitForLineAsync(static line => line.Contains("Serving", StringComparison.Ordinal));

        var (exitCode, output) = await TestProcess.RunAsync(
            "nsenter",
            [$"--target={server.Id}", "--net", "bash", "-c", ": < /dev/tcp/127.0.0.1/2380"]
        );

        Assert.True(exitCode == 0, output);
    }

    [Theory]
    [InlineData("--listen-client-urls")]
    [InlineData("--listen-peer-urls")]
    public async Task An_address_of_another_machine_is_reported_with_its_flag(string flag)
    {
        await using var server = await StartAsync(flag, "http://192.0.2.1:2390", hasIPv6: true);
        await server.WaitForExitAsync();

        Assert.Matches($"cannot start: {flag}: .* Choose an address of this machine", server.Output);
    }

    private async Task<TestProcess> StartAsync(string flag, string urls, bool hasIPv6)
    {
        var prepare = $"ip link set lo up && echo {(hasIPv6 ? 0 : 1)} > /proc/sys/net/ipv6/conf/lo/disable_ipv6";
        Assert.SkipUnless(
            File.Exists("/usr/bin/unshare")
                && (await TestProcess.RunAsync("unshare", ["--net", "sh", "-c", prepare])).ExitCode == 0,
            "no network namespaces with IPv6"
        );
        return TestProcess.Start(
            "unshare",
            [
                "--net",
                "sh",
                "-c",
                $"{prepare} && exec \"$0\" \"$@\"",
                Built.Server,
                "--data-dir",
                _folder["data"],
                "--allow-anonymous",
                flag,
                urls,
            ]
        );
    }
}
