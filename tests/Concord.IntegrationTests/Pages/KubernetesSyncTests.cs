using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Pages;

/// <summary>One journey, because the start of a control plane costs more than any of its steps.</summary>
[SystemTest]
public sealed class KubernetesSyncTests
{
    [Fact]
    public async Task Workloads_follow_releases_through_bad_settings_failovers_and_outages()
    {
        string[] programs =
        [
            "kube-apiserver",
            "kube-controller-manager",
            "kubectl",
            "helm",
            "etcd",
            "openssl",
            "python3",
            "ip",
            "jq",
            "curl",
        ];
        Assert.SkipUnless(programs.All(PageMachine.Has), $"needs {string.Join(", ", programs)}");
        Assert.SkipUnless(await PageMachine.IsPossibleAsync(), "this system lets nobody make namespaces");
        var script = Repository.Read("tests/Concord.IntegrationTests/Pages/kubernetes-sync.sh");
        using var machine = new PageMachine();

        var (exitCode, output) = await machine.RunAsync([new("kubernetes-sync.sh", 1, "sh", [script], [])]);

        Assert.True(exitCode == 0, output);
        TestContext.Current.TestOutputHelper!.WriteLine(output);
    }
}
