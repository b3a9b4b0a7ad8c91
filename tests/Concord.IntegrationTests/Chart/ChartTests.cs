using System.Net;
using System.Text.Json.Nodes;
using Concord.IntegrationTests.Chaos;
using Concord.IntegrationTests.Faults;
using Concord.Tests.Client;

namespace Concord.IntegrationTests.Chart;

/// <summary>The journeys of docs/operate/kubernetes.md.</summary>
/// <remarks>It runs alone, because a process has only one set of network namespaces.</remarks>
[SystemTest]
[Collection(nameof(ChaosTests))]
public sealed class ChartTests
{
    [Fact]
    public async Task The_api_server_takes_every_part_and_generated_secrets_never_change()
    {
        await using var kubernetes = await ControlPlane.StartAsync();
        await kubernetes.ReadyAsync();
        await kubernetes.DefineAsync("PodMonitor", "podmonitors");
        await kubernetes.DefineAsync("PrometheusRule", "prometheusrules");
        await kubernetes.UpgradeAsync("replicas=1,tls.enabled=false");
        var key = await kubernetes.SecretAsync("concord-master-key", "master.key");

        await kubernetes.UpgradeAsync(
            "replicas=5,tls.enabled=true,secrets.tls=own,image.pullSecrets={pull}",
            "flags.quota-backend-bytes=2000000000,service.extraPorts[0].name=redis,service.extraPorts[0].port=6379",
            "backup.to=s3://bucket/concord,backup.envSecret=s3,networkPolicyPorts={15008}",
            "monitoring.podMonitor=true,monitoring.alerts=true,monitoring.dashboard=true,monitoring.labels.a=b",
            "gateway.enabled=true,gateway.tokenSecret=t,gateway.tlsSecret=edge,agent.enabled=true,agent.tokenSecret=t"
        );

        var policy = await kubernetes.GetAsync("networkpolicies/concord", "networking.k8s.io");
        Has("15008", $"{policy["spec"]!["ingress"]![0]}");
        var (_, forOpenShift) = await kubernetes.HelmAsync(
            "template -s templates/members.yaml",
            "podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,podSecurityContext.fsGroup=null"
        );
        Has("runAsNonRoot", forOpenShift);
        Assert.DoesNotMatch(@"runAsUser|runAsGroup|fsGroup\b", forOpenShift);

        var rules = await kubernetes.GetAsync("prometheusrules/concord", "monitoring.coreos.com");
        Assert.All(rules["spec"]!["groups"]![0]!["rules"]!.AsArray(), rule =>
            Has("job=\"concord\",namespace=\"default\"", $"{rule!["expr"]}")
        );
        var dashboard = (await kubernetes.GetAsync("configmaps/concord-dashboard"))["data"]!["concord.json"];
        Assert.NotEmpty(JsonNode.Parse($"{dashboard}")!["panels"]!.AsArray());

        var (_, rendered) = await kubernetes.HelmAsync(
            "template -s templates/secrets.yaml",
            "secrets.tls=a,secrets.peerTls=b,secrets.rootPassword=c"
        );
        var path = ControlPlane.PathOf("secrets/concord-master-key");
        var secret = rendered[rendered.IndexOf("apiVersion", StringComparison.Ordinal)..];
        Has("immutable", await kubernetes.ApplyAsync(path, secret, HttpStatusCode.UnprocessableEntity));
        Assert.Equal(key, await kubernetes.SecretAsync("concord-master-key", "master.key"));

        await kubernetes.ApplyAsync(
            ControlPlane.PathOf("persistentvolumeclaims/data-concord-1"),
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: data-concord-1 }
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
            """,
            HttpStatusCode.Created
        );
        await RefusedAsync("replicas=1", "data-concord-1 may have");
        await kubernetes.ApplyAsync(
            ControlPlane.PathOf("statefulsets/concord/status", "apps"),
            "{ apiVersion: apps/v1, kind: StatefulSet, status: { replicas: 5, readyReplicas: 5 } }",
            HttpStatusCode.OK
        );
        await RefusedAsync("replicas=3", "'concord cluster remove' for concord-3");
        await RefusedAsync("replica=5", "replica");
        await RefusedAsync("backup.to=/backups", "backup.claim");
        await RefusedAsync("recovery.forceNewCluster=concord-5", "name the pod");

        async Task RefusedAsync(string value, string reason)
        {
            var (exitCode, output) = await kubernetes.HelmAsync("upgrade --reuse-values", value);
            Assert.Equal(1, exitCode);
            Has(reason, output);
        }
    }

    [Fact]
    [LongTest("it starts the servers of the chart many times")]
    public async Task A_release_keeps_its_data_through_lost_volumes_scaling_and_a_restore()
    {
        var (made, reason) = await NetworkNamespaces.TryMakeAsync(PodRunner.Agent + 1);
        Assert.SkipWhen(made is null, reason ?? "");
        using var network = made!;
        await using var kubernetes = await ControlPlane.StartAsync();
        await using var pods = new PodRunner(kubernetes, network);
        await kubernetes.ReadyAsync();
        await kubernetes.UpgradeAsync(
            "podNetworks={198.18.0.0/15},gateway.enabled=true,gateway.tokenSecret=edge",
            "agent.enabled=true,agent.tokenSecret=edge"
        );
        var root = $"root:{await kubernetes.SecretAsync("concord-root-password", "password")}";
        var journey = new Journey(kubernetes, pods, root);

        await journey.StartAsync();
        await journey.UseGatewayAndAgentAsync();
        await journey.LoseTheFirstVolumeDuringAnOutageAsync();
        await journey.ScaleUpAndDownAsync();
        await journey.LoseTheMajorityAsync();
        await journey.LoseEverythingAsync();
    }

    private static void Has(string expected, string text) =>
        Assert.True(text.Contains(expected, StringComparison.Ordinal), $"'{expected}' is not in:\n{text}");

    private sealed class Journey(ControlPlane kubernetes, PodRunner pods, string root)
    {
        public async Task StartAsync()
        {
            await pods.StartAsync(0, 1, 2);
            await pods.ReadyAsync(0, 1, 2);
            await AssertProtectedAsync(1);
            await RunAsync(0, "config put orders/prod Password=correct-horse --secret");
            await RunAsync(0, "config publish orders/prod -m first");
        }

        public async Task UseGatewayAndAgentAsync()
        {
            var created = await RunAsync(0, "token create edge --role root");
            var token = created.Split('\n').Single(line => line.StartsWith("concord_", StringComparison.Ordinal));
            await kubernetes.ApplyAsync(
                ControlPlane.PathOf("secrets/edge"),
                $"{{ apiVersion: v1, kind: Secret, metadata: {{ name: edge }}, stringData: {{ token: {token} }} }}",
                HttpStatusCode.Created
            );

            // The metrics port of a member stands in for a service's pod. Its check passes once the gateway runs.
            var address = $"http://{pods.AddressOf(2)}:2381";
            var check = $"--check tcp://{pods.AddressOf(PodRunner.Gateway)}:8080 --check-interval 1s";
            await RunAsync(0, $"service register shop --id s1 --address {address} {check}");
            await ShownAsync("service show shop", "critical");
            await pods.StartAsync(PodRunner.Gateway, PodRunner.Agent);
            await pods.ReadyAsync(PodRunner.Gateway);
            await RunAsync(0, "config put gateway/prod routes:shop:service=shop routes:shop:match:path=/livez");
            await RunAsync(0, "config publish gateway/prod -m first");
            await ShownAsync("service show shop", "passing");
            await pods.ServesAsync(PodRunner.Gateway, 8080, "/livez");
            await ShownAsync("members", $"node-{PodRunner.Agent}");
            await pods.KillAsync(PodRunner.Gateway, PodRunner.Agent);
        }

        public async Task LoseTheFirstVolumeDuringAnOutageAsync()
        {
            var before = pods.IdentityOf(0);
            await pods.KillAsync(1, 2);
            await pods.LoseVolumesAsync(0);
            await pods.StartAsync(0);
            await pods.LoggedAsync(0, "Waiting for the cluster");
            await pods[0].TerminateAsync();
            Assert.Equal(0, pods[0].ExitCode);
            await pods.StartAsync(0, 1);
            await pods.LoggedAsync(0, "no member has a leader");

            await pods.StartAsync(2);

            await AssertWholeAsync(0, voters: 3);
            Assert.Equal($"{before["clusterId"]}", $"{pods.IdentityOf(0)["clusterId"]}");
            Assert.NotEqual($"{before["memberId"]}", $"{pods.IdentityOf(0)["memberId"]}");
        }

        public async Task ScaleUpAndDownAsync()
        {
            var template = await TemplateAsync();
            await kubernetes.UpgradeAsync("replicas=5");
            Assert.Equal(template, await TemplateAsync());
            await pods.StartAsync(3, 4);
            await AssertWholeAsync(4, voters: 5);
            await AssertProtectedAsync(4);

            await RunAsync(0, "cluster remove concord-4");
            await RunAsync(0, "cluster remove concord-3");
            await Task.WhenAll(pods[3].WaitForExitAsync(), pods[4].WaitForExitAsync());
            await kubernetes.UpgradeAsync("replicas=3,backup.to=/backups,backup.claim=backups");

            async Task<string> TemplateAsync() =>
                $"{(await kubernetes.GetAsync("statefulsets/concord", "apps"))["spec"]!["template"]}";
        }

        public async Task LoseTheMajorityAsync()
        {
            await pods.KillAsync(2);
            await pods.LoseVolumesAsync(0, 1);
            await pods.StartAsync(0, 1);
            await pods.LoggedAsync(0, "concord-1: empty");

            await kubernetes.UpgradeAsync("recovery.forceNewCluster=concord-2");
            await pods.StartAsync(2);

            await AssertWholeAsync(0, voters: 3);
        }

        public async Task LoseEverythingAsync()
        {
            await Wait.UntilAsync(() => Directory.GetFiles(pods.Shared, "*.snapshot").Length > 0, "there is a backup");
            await pods.LoseVolumesAsync(0, 1, 2);
            await kubernetes.UpgradeAsync("recovery.forceNewCluster=");
            await pods.StartAsync(0, 1, 2);
            var refusal = await pods.LoggedAsync(0, "--restore-from");
            var backup = refusal.Split(' ').Single(word => word.EndsWith(".snapshot", StringComparison.Ordinal));

            await kubernetes.UpgradeAsync($"recovery.restoreFrom=/backups/{Path.GetFileName(backup)}");
            await pods.StartAsync(0);

            await AssertWholeAsync(2, voters: 3);
            await AssertProtectedAsync(2);
        }

        private async Task AssertWholeAsync(int asked, int voters)
        {
            await pods.ReadyAsync([.. Enumerable.Range(0, voters)]);
            await ShownAsync("cluster status", $"{voters} of {voters} voters are healthy");
            Has("correct-horse", await RunAsync(asked, "config get orders/prod --reveal"));
        }

        private async Task AssertProtectedAsync(int member) =>
            Has("not signed in", (await pods.ConcordAsync(member, user: "", "kv get key")).Output);

        private Task ShownAsync(string command, string text) =>
            Wait.UntilAsync(
                async () => (await pods.ConcordAsync(0, root, command)).Output.Contains(text, StringComparison.Ordinal),
                $"'{command}' shows {text}"
            );

        private async Task<string> RunAsync(int member, string command)
        {
            var (exitCode, output) = await pods.ConcordAsync(member, root, command);
            Assert.True(exitCode == 0, $"{command}: {output}");
            return output;
        }
    }
}
