namespace Concord.IntegrationTests.Pages;

/// <summary>Few journeys, because the start of a control plane costs more than any of its steps.</summary>
[SystemTest]
public sealed class KubernetesSyncTests
{
    [Fact]
    public Task Workloads_follow_releases_through_bad_settings_failovers_and_outages() =>
        RunAsync("kubernetes-sync.sh");

    [Fact]
    public Task The_sync_runs_with_the_context_of_kubectl_and_answers_probes() => RunAsync("kubectl-context.sh");

    [Fact]
    [LongTest("three tools deploy many times")]
    public Task Helm_and_kubectl_deploy_beside_the_sync() => RunAsync("kubernetes-deploys.sh", "helm3");

    private static async Task RunAsync(string name, params string[] morePrograms)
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
            .. morePrograms,
        ];
        await PageMachine.RunScriptAsync(name, programs);
    }
}
