using System.Text.RegularExpressions;
using System.Web;
using Concord.Client;
using Concord.Client.Subscriptions;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;
using Concord.Tests.Client;
using Pod = Concord.Protocol.V1.Pods.Types.Pod;

namespace Concord.Tests.Rollouts;

public sealed class PodRolloutTests
{
    [Fact]
    public async Task Pods_at_every_member_reach_the_list_and_the_rollout()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 2, instances: 0);
        await using var first = ClientOf(cluster, 0);
        await using var second = ClientOf(cluster, 1);
        ViewFeed[] workloads = [await FollowAsync(first, "web"), await FollowAsync(second, "api")];

        // Pods are no verdict, and those beyond the list are still counted.
        workloads[0].ReportPods(workloads[0].Received!, 3, Pods(3, ready: 2));
        workloads[1].ReportPods(workloads[1].Received!, 5_000, Pods(5_000, ready: 4_999));
        await cluster.UntilAsync("(?s)delivered 1.* 4999 of 5000 pods.*delivered 1.* 2 of 3 pods", "config instances");

        Array.ForEach(workloads, static one => one.Report(one.Received!, null));
        await cluster.UntilAsync("(?s)applied 1.*applied 1", "config instances");
        await cluster.RollAsync("new", 0, "has started", "--steps 100 --bake 1s");
        await cluster.UntilAsync("; 0 of 5003 pods ready", "rollout status 2");
        foreach (var workload in workloads)
        {
            await Wait.UntilAsync(() => workload.Received!.Release == 2, "it has the release");
            workload.ReportPods(workload.Received!, 3, Pods(2, ready: 1));
        }

        await cluster.UntilAsync("; 2 of 6 pods ready", "rollout status 2");
    }

    [Fact]
    public async Task The_preview_warns_if_one_workload_is_the_whole_environment()
    {
        await using var cluster = await RolloutCluster.StartAsync(members: 1, instances: 0);
        await using var client = ClientOf(cluster, 0);
        var web = await FollowAsync(client, "web");
        web.Report(web.Received!, null);
        await cluster.UntilAsync("applied 1", "config instances");
        await cluster.RollAsync("new", 0, "warning: The first step of a rollout replaces all pods", "--dry-run");

        var canary = await FollowAsync(client, "canary");
        canary.Report(canary.Received!, null);
        await cluster.UntilAsync(
            "(?s)^(?!.*replaces all pods).*2 Kubernetes workloads",
            "rollout start shop/prod -m m --dry-run"
        );
    }

    [Theory]
    [InlineData("web-a", true)]
    [InlineData("10.0.0.7:8080", true)]
    [InlineData("[fd00::7]:8080", true)]
    [InlineData("10.0.0.70:8080", false)]
    [InlineData("api-a", false)]
    public async Task Prometheus_finds_the_pods_of_canaries(string label, bool isCanary)
    {
        Subscriber[] workloads =
        [
            Workload("web", new("web-a", ["10.0.0.7", "fd00::7"], true)),
            Workload("api", new("api-a", ["10.0.0.70"], true)),
        ];
        var fleet = new Fleet(2, default(CanarySet).With([CanarySet.KeyOf(2, "web")]), workloads, []);
        using var request = PrometheusGate.Request(new("http://localhost", "$canaries $stable"), fleet, false);
        var form = await request.Content!.ReadAsStringAsync(TestContext.Current.CancellationToken);
        var patterns = HttpUtility.ParseQueryString(form)["query"]!.Split(' ');
        Assert.Equal([isCanary, !isCanary], patterns.Select(pattern => Regex.IsMatch(label, $"^{pattern}$")));

        static Subscriber Workload(string name, WorkloadPod pod) =>
            new(name, $"{name}.default", "shop", "", Uptake.Applied) { Pods = new(1, 1, [pod]) };
    }

    [Fact]
    public void A_server_keeps_no_more_than_the_limits()
    {
        var odd = new Pod { Name = "odd", Addresses = { "", new string('a', 254), "a", "b", "c" } };
        var kept = WorkloadPods.From(
            new()
            {
                Listed = { odd, Pods(600, ready: 0) },
                Ready = 9,
                Wanted = -1,
            }
        );
        Assert.Equal((0, 0, 500), (kept.Ready, kept.Wanted, kept.Listed.Count));
        Assert.Equal(["a", "b"], kept.Listed[0].Addresses);
    }

    private static ConcordClient ClientOf(RolloutCluster cluster, int member) =>
        new(TestClients.Options(new Uri(cluster.Servers.ClientUrl(member))));

    private static async Task<ViewFeed> FollowAsync(ConcordClient client, string name)
    {
        var workload = new Protocol.V1.Instance
        {
            Id = name,
            Host = $"{name}.default",
            Client = "concord-sync/0.5.0",
        };
        var subscription = client.OpenFeed(new("shop", "prod"), new() { OnBehalfOf = workload });
        await subscription.WaitForServerAsync(TestContext.Current.CancellationToken);
        return subscription;
    }

    private static List<Pod> Pods(int count, int ready) =>
        [
            .. Enumerable
                .Range(0, count)
                .Select(i => new Pod
                {
                    Name = $"pod-{i}",
                    Addresses = { $"10.0.{i / 250}.{i % 250}" },
                    Ready = i < ready,
                }),
        ];
}
