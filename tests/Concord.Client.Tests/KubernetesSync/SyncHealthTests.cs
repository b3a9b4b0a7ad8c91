using System.Net;
using System.Net.Sockets;
using Concord.Cli.Kubernetes;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.KubernetesSync;

public sealed class SyncHealthTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public void Only_a_loop_that_stops_is_a_hang()
    {
        var time = new FakeTimeProvider();
        var health = new SyncHealth(time);
        health.Beat("shop");
        health.Beat("books");

        time.Advance(SyncHealth.HangTime * 2);
        health.ReportLease(isReached: false);
        health.Report("shop", "a", WorkloadHealth.Failing, isConnected: false);

        Assert.Equal("books", health.HungLoop);
        health.Beat("books");
        Assert.Null(health.HungLoop);

        health.StandBy();
        time.Advance(SyncHealth.HangTime * 2);
        Assert.Equal("the lease", health.HungLoop);
        health.ReportLease(isReached: true);
        Assert.Null(health.HungLoop);
    }

    [Fact]
    public void Only_the_leader_counts_workloads()
    {
        var health = new SyncHealth(TimeProvider.System);
        health.Lead(["shop"]);
        health.Report("shop", "a", WorkloadHealth.Progressing, isConnected: true);
        health.Report("shop", "a", WorkloadHealth.Applied, isConnected: false);
        health.Report("shop", "b", WorkloadHealth.Applied, isConnected: true);
        health.Forget("b");
        health.CountFailure();

        Assert.Superset(
            new HashSet<string>
            {
                "concord_sync_leader 1",
                "concord_sync_failures_total 1",
                """concord_sync_workloads{workload_namespace="shop",state="applied"} 1""",
                """concord_sync_workloads{workload_namespace="shop",state="progressing"} 0""",
                """concord_sync_disconnected_workloads{workload_namespace="shop"} 1""",
            },
            health.Metrics().Split('\n').ToHashSet()
        );
        health.StandBy();
        Assert.Contains("concord_sync_leader 0", health.Metrics().Split('\n'));
        Assert.DoesNotContain("shop", health.Metrics(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_port_answers_probes_after_idle_and_garbled_connections()
    {
        var time = new FakeTimeProvider();
        var health = new SyncHealth(time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        using var port = new HealthPort("127.0.0.1:0");
        var serving = port.ServeAsync(health, end.Token);
        using var http = new HttpClient { BaseAddress = new($"http://{port.Address}") };
        var random = new Random(1);
        var others = new List<TcpClient>();
        for (var count = 0; count < 100; count++)
        {
            others.Add(new());
            await others[^1].ConnectAsync((IPEndPoint)port.Address, Stop);
            var bytes = random.GetItems("GET /?\r\n\0"u8, random.Next(200));
            await others[^1].GetStream().WriteAsync(bytes, Stop);
        }

        Assert.Equal((200, 503), (await StatusAsync("livez"), await StatusAsync("readyz")));
        health.ReportLease(isReached: true);
        Assert.Equal((200, 404), (await StatusAsync("readyz?verbose"), await StatusAsync("other")));
        time.Advance(SyncHealth.HangTime * 2);
        Assert.Equal(503, await StatusAsync("livez"));
        Assert.Equal(health.Metrics(), await http.GetStringAsync(new Uri("metrics", UriKind.Relative), Stop));

        others.ForEach(static one => one.Dispose());
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);

        async Task<int> StatusAsync(string path)
        {
            using var response = await http.GetAsync(new Uri(path, UriKind.Relative), Stop);
            return (int)response.StatusCode;
        }
    }
}
